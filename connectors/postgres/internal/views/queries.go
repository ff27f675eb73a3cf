package views

// readersQuery returns the name, schema and kind of the views that read the column $2 of the relation $1 or of its partitions; "": any part.
const readersQuery = `WITH RECURSIVE family (id) AS (SELECT $1::regclass::oid UNION SELECT inhrelid FROM pg_inherits JOIN family ON inhparent = id)
	SELECT DISTINCT format('%I.%I', nspname, relname), quote_ident(nspname), CASE relkind WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'VIEW' END
	FROM family JOIN pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = id
		JOIN pg_rewrite r ON classid = 'pg_rewrite'::regclass AND objid = r.oid AND ev_type = '1' AND ev_class <> id
		JOIN pg_class c ON c.oid = ev_class JOIN pg_namespace n ON n.oid = relnamespace
	WHERE $2::text = '' OR refobjsubid = (SELECT attnum FROM pg_attribute WHERE attrelid = id AND attname = $2::text) ORDER BY 1`

// lossesQuery describes what DROP would take along with the view $1, and definitionQuery lacks. The dependency a is that of triggers, rules,
// defaults and statistics, and x that on an extension. Older servers have no attcompression.
const lossesQuery = `WITH v AS (SELECT oid, reltype FROM pg_class WHERE oid = $1::text::regclass),
		parts (id) AS (SELECT oid FROM v UNION SELECT indexrelid FROM v JOIN pg_index ON indrelid = v.oid)
	SELECT pg_describe_object(classid, objid, objsubid) FROM v JOIN pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = v.oid
		WHERE deptype = 'a' AND NOT (classid = 'pg_class'::regclass AND objid IN (TABLE parts))
	UNION SELECT 'its dependency on ' || pg_describe_object(refclassid, refobjid, 0) FROM parts JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = id WHERE deptype = 'x'
	UNION SELECT 'a security label' FROM v JOIN pg_seclabel ON classoid = 'pg_class'::regclass AND objoid = v.oid
	UNION SELECT 'the privileges or the comment of its row type' FROM v JOIN pg_type t ON t.oid = reltype WHERE typacl IS NOT NULL OR obj_description(t.oid, 'pg_type') IS NOT NULL
	UNION SELECT 'the comment on its rule' FROM v JOIN pg_rewrite r ON ev_class = v.oid WHERE obj_description(r.oid, 'pg_rewrite') IS NOT NULL
	UNION SELECT 'the settings of ' || pg_describe_object('pg_class'::regclass, id, attnum)
		FROM v, parts JOIN pg_attribute a ON attrelid = id AND attnum > 0 JOIN pg_type t ON t.oid = atttypid
		WHERE attstattarget >= 0 OR id = v.oid AND (attoptions IS NOT NULL OR attstorage <> typstorage OR to_jsonb(a)->>'attcompression' <> '')
	ORDER BY 1`

// definitionQuery returns the statements that create the view $1 of the kind $2, without its privileges. The rows of a materialized view come
// from REFRESH, which runs its query as the owner. The definition of an index lacks the tablespace.
const definitionQuery = `WITH v AS (SELECT oid, relkind, relowner, relam, reltablespace, reltoastrelid, reloptions, relispopulated FROM pg_class WHERE oid = $1::text::regclass),
		columns AS (SELECT attnum, attname, col_description(attrelid, attnum) AS comment FROM v JOIN pg_attribute ON attrelid = v.oid AND attnum > 0),
		indexes AS (SELECT i.oid, i.relname, i.reltablespace, indisclustered, obj_description(i.oid, 'pg_class') AS comment
			FROM v JOIN pg_index ON indrelid = v.oid JOIN pg_class i ON i.oid = indexrelid),
		options AS (SELECT format('%I = %L', option_name, option_value) AS setting FROM v, pg_options_to_table(v.reloptions)
			UNION ALL SELECT format('toast.%I = %L', option_name, option_value) FROM v JOIN pg_class t ON t.oid = v.reltoastrelid, pg_options_to_table(t.reloptions))
	SELECT statement FROM (
		SELECT 1, format('SET LOCAL default_tablespace = %L; ', coalesce(spcname, '')) || concat_ws(' ', 'CREATE', $2::text, $1::text,
				(SELECT '(' || string_agg(quote_ident(attname), ', ' ORDER BY attnum) || ')' FROM columns),
				(SELECT 'USING ' || quote_ident(amname) FROM pg_am a WHERE a.oid = relam), (SELECT 'WITH (' || string_agg(setting, ', ') || ')' FROM options),
				'AS', rtrim(pg_get_viewdef(v.oid), ';'), CASE relkind WHEN 'm' THEN 'WITH NO DATA' END)
			FROM v LEFT JOIN pg_tablespace s ON s.oid = reltablespace
		UNION ALL SELECT 2, format('ALTER %s %s OWNER TO %s', $2, $1, relowner::regrole) FROM v
		UNION ALL SELECT 3, format('SET LOCAL default_tablespace = %L; %s', coalesce(spcname, ''), pg_get_indexdef(i.oid)) FROM indexes i LEFT JOIN pg_tablespace s ON s.oid = reltablespace
		UNION ALL SELECT 4, format('ALTER %s %s CLUSTER ON %I', $2, $1, relname) FROM indexes WHERE indisclustered
		UNION ALL SELECT 4, format('COMMENT ON INDEX %s IS %L', oid::regclass, comment) FROM indexes WHERE comment IS NOT NULL
		UNION ALL SELECT 4, format('COMMENT ON COLUMN %s.%I IS %L', $1, attname, comment) FROM columns WHERE comment IS NOT NULL
		UNION ALL SELECT 4, format('COMMENT ON %s %s IS %L', $2, $1, obj_description(oid, 'pg_class')) FROM v
		UNION ALL SELECT 5, 'REFRESH MATERIALIZED VIEW ' || $1 FROM v WHERE relkind = 'm' AND relispopulated
	) statements (place, statement) ORDER BY place`

// privileges has the privileges on the view $1 and its columns. The grantee 0 is PUBLIC.
const privileges = `WITH lists AS (SELECT relowner, 0 AS attnum, '' AS columns, coalesce(relacl, acldefault('r', relowner)) AS list FROM pg_class WHERE oid = $1::text::regclass
			UNION ALL SELECT relowner, attnum, format('(%I)', attname), attacl FROM pg_class c JOIN pg_attribute ON attrelid = c.oid WHERE c.oid = $1::text::regclass),
		privileges AS (SELECT *, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS receiver FROM lists, aclexplode(list) WITH ORDINALITY) `

// grantsQuery returns the statements that grant the privileges, each in the role of its grantor, so that this can revoke them. A superuser
// grants as the owner anyway, who may lack the right to use the schema.
const grantsQuery = privileges + `SELECT format('SET LOCAL ROLE %I; GRANT %s %s ON %s TO %s%s; SET LOCAL ROLE %I',
		CASE WHEN grantor = relowner AND current_setting('is_superuser')::boolean THEN current_user ELSE pg_get_userbyid(grantor) END,
		privilege_type, columns, $1, receiver, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END, current_user)
	FROM privileges ORDER BY attnum, grantor <> relowner, ordinality`

// revokesQuery returns the statements that revoke all privileges on a new view.
const revokesQuery = privileges + `SELECT DISTINCT format('REVOKE ALL ON %s FROM %s', $1, receiver) FROM privileges`
