-- +goose Up
-- issued_by is an account, or empty for the operator; issued_on is its device; ended is a cause.
ALTER TABLE id_code ADD COLUMN issued_by TEXT NOT NULL DEFAULT '';
ALTER TABLE id_code ADD COLUMN issued_on TEXT NOT NULL DEFAULT '';
ALTER TABLE id_code ADD COLUMN issued_at BIGINT NOT NULL DEFAULT 0;
CREATE INDEX id_code_issuer ON id_code (issued_by);
ALTER TABLE id_bot ADD COLUMN issued_on TEXT NOT NULL DEFAULT '';
ALTER TABLE id_bot ADD COLUMN issued_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE id_bot ADD COLUMN ended TEXT NOT NULL DEFAULT '';
ALTER TABLE id_oauth_client ADD COLUMN issued_by TEXT NOT NULL DEFAULT '';
ALTER TABLE id_oauth_client ADD COLUMN issued_on TEXT NOT NULL DEFAULT '';
ALTER TABLE id_oauth_client ADD COLUMN issued_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE id_oauth_client ADD COLUMN ended TEXT NOT NULL DEFAULT '';
CREATE INDEX id_oauth_client_issuer ON id_oauth_client (issued_by);
ALTER TABLE id_directory ADD COLUMN issued_by TEXT NOT NULL DEFAULT '';
ALTER TABLE id_directory ADD COLUMN issued_on TEXT NOT NULL DEFAULT '';
ALTER TABLE id_directory ADD COLUMN issued_at BIGINT NOT NULL DEFAULT 0;
ALTER TABLE id_directory ADD COLUMN ended TEXT NOT NULL DEFAULT '';
CREATE TABLE id_suspended_link ( -- rows of id_link whose account SCIM has deleted
  organisation TEXT   NOT NULL,
  issuer       TEXT   NOT NULL,
  subject      TEXT   NOT NULL,
  claim        TEXT   NOT NULL,
  account      TEXT   NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  created      BIGINT NOT NULL,
  PRIMARY KEY (account, issuer)
);

-- The audit record of a code is the first for its subject after the start of its lifetime.
UPDATE id_code SET issued_by = r.actor, issued_on = r.device, issued_at = r.at FROM id_audit r, (
  SELECT c.id, min(e.number) AS number FROM id_audit e JOIN id_code c ON c.email = e.object AND c.kind = 'invitation'
    WHERE e.event = 'invitation.create' AND e.outcome = 'done' AND e.at >= c.expires - 604800000000 GROUP BY c.id
  UNION ALL
  SELECT c.id, min(e.number) FROM id_audit e JOIN id_account a ON a.id = e.object JOIN id_code c ON c.email = a.email AND c.kind = 'reset'
    WHERE e.event = 'password.reset.offer' AND e.outcome = 'done' AND e.at >= c.expires - 86400000000 GROUP BY c.id
) AS origin WHERE origin.id = id_code.id AND r.number = origin.number AND r.actor <> 'operator';
UPDATE id_code SET issued_by = i.actor FROM id_user_import i, id_user_import_code c WHERE c.import_id = i.id AND c.code = id_code.id AND i.actor <> 'operator';
DELETE FROM id_code WHERE issued_by <> '' AND issued_by NOT IN
  (SELECT id FROM id_account WHERE state = 'active' AND (roles LIKE '% admin %' OR roles LIKE '% operator %'));

-- A SCIM token or client secret that works must survive the upgrade, so it gets no issuer if that has left.
UPDATE id_directory SET issued_by = r.actor, issued_on = r.device, issued_at = r.at FROM id_audit r, id_account a, (
  SELECT substr(object, 1, 20) AS id, max(number) AS number FROM id_audit WHERE event IN ('directory.create', 'directory.token') AND outcome = 'done' GROUP BY substr(object, 1, 20)
) AS origin WHERE origin.id = id_directory.id AND r.number = origin.number AND a.id = r.actor AND a.state = 'active' AND (a.roles LIKE '% admin %' OR a.roles LIKE '% operator %');
UPDATE id_oauth_client SET issued_by = a.id FROM id_integration i, id_account a WHERE i.id = id_oauth_client.integration AND a.id = i.owner AND a.state = 'active'
  AND (grant_types NOT LIKE '%signed_sign_in%' OR a.roles LIKE '% admin %' OR a.roles LIKE '% operator %');
UPDATE id_oauth_client SET issued_by = i.owner, ended = 'account-ended' FROM id_integration i
  WHERE i.id = id_oauth_client.integration AND issued_by = '' AND grant_types = 'client_credentials';
UPDATE id_bot SET ended = 'account-ended' WHERE thumbprint <> '' AND NOT EXISTS (SELECT 1 FROM id_account WHERE id = owner AND state = 'active');

-- +goose Down
UPDATE id_bot SET thumbprint = '' WHERE ended NOT IN ('', 'account-ended');
UPDATE id_oauth_client SET secret_salt = secret_salt || ' ended' WHERE ended <> '';
UPDATE id_directory SET secret = '' WHERE ended <> '';
DROP TABLE id_suspended_link;
DROP INDEX id_oauth_client_issuer;
DROP INDEX id_code_issuer;
ALTER TABLE id_directory DROP COLUMN ended;
ALTER TABLE id_directory DROP COLUMN issued_at;
ALTER TABLE id_directory DROP COLUMN issued_on;
ALTER TABLE id_directory DROP COLUMN issued_by;
ALTER TABLE id_oauth_client DROP COLUMN ended;
ALTER TABLE id_oauth_client DROP COLUMN issued_at;
ALTER TABLE id_oauth_client DROP COLUMN issued_on;
ALTER TABLE id_oauth_client DROP COLUMN issued_by;
ALTER TABLE id_bot DROP COLUMN ended;
ALTER TABLE id_bot DROP COLUMN issued_at;
ALTER TABLE id_bot DROP COLUMN issued_on;
ALTER TABLE id_code DROP COLUMN issued_at;
ALTER TABLE id_code DROP COLUMN issued_on;
ALTER TABLE id_code DROP COLUMN issued_by;
