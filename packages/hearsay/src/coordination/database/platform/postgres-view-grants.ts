/**
 * Revokes the access of other roles to the views `hearsay_arbiter` and `hearsay_nodes`. This is
 * needed because a view receives the default privileges of its own schema, and accesses the table
 * with the privileges of the view's owner.
 * @see docs/internals/postgres.md#design-of-the-schema
 * @module
 */

export type TableName = "arbiter" | "nodes";

/**
 * The key of the advisory lock that all statements take to create tables or change grants. It is
 * "hearsay" in ASCII.
 */
export const MIGRATION_LOCK = "29384913928675705";

/**
 * True if the grant `g` comes from default privileges or from `GRANT ALL`. `TRIGGER` indicates
 * `GRANT ALL`, because hearsay never asks for that privilege.
 */
const IS_BLANKET = `(g.privilege_type = 'TRIGGER' OR EXISTS (
      SELECT FROM pg_default_acl a, aclexplode(a.defaclacl) e WHERE e.grantee = g.grantee
        AND a.defaclobjtype = 'r' AND a.defaclrole = v.relowner AND a.defaclnamespace IN (0, v.relnamespace)))`;

/**
 * True if a role that can log in depends on the grant `g`, so that a running node may be using the
 * grant.
 */
const MAY_BE_IN_USE = `EXISTS (SELECT FROM pg_roles r WHERE r.rolcanlogin
      AND NOT pg_has_role(r.oid, v.relowner, 'USAGE') AND (g.grantee = 0 OR pg_has_role(r.oid, g.grantee, 'USAGE')))`;

/**
 * A query for the views' grantees that lack `USAGE` on the schema of the table behind the view.
 * @param condition an SQL condition on the view `v` and the grant `g`
 */
export function outsiders(names: readonly TableName[], condition: string): string {
  return `SELECT DISTINCT v.oid::regclass::text AS view, t.relnamespace::regnamespace::text AS schema,
      CASE g.grantee WHEN 0 THEN 'PUBLIC' ELSE g.grantee::regrole::text END AS grantee
    FROM pg_class v JOIN pg_rewrite w ON w.ev_class = v.oid
    JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = w.oid AND d.refclassid = 'pg_class'::regclass
    JOIN pg_class t ON t.oid = d.refobjid AND t.oid <> v.oid, aclexplode(v.relacl) g
    WHERE v.oid IN (${names.map((name) => `to_regclass('hearsay_${name}')`).join(", ")}) AND g.grantee <> v.relowner
      AND NOT has_schema_privilege(g.grantee, t.relnamespace, 'USAGE') AND ${condition}`;
}

/**
 * PL/pgSQL that revokes the privileges of the roles that `outsiders` finds, if the current role
 * owns the views.
 * @param tables whether the tables were just created; only then is it certain that no node depends
 * on a grant
 */
export function revokeFromOutsiders(names: readonly TableName[], tables: "new" | "used"): string {
  const isUnused =
    tables === "new" ? "" : `\n      AND ${IS_BLANKET}\n      AND NOT ${MAY_BE_IN_USE}`;
  return `
DECLARE outsider record; BEGIN
  FOR outsider IN ${outsiders(names, `pg_has_role(v.relowner, 'USAGE')${isUnused}`)}
  LOOP
    PERFORM pg_advisory_xact_lock(${MIGRATION_LOCK});
    EXECUTE concat('REVOKE ALL ON ', outsider.view, ' FROM ', outsider.grantee, ' CASCADE');
  END LOOP;
END;`;
}
