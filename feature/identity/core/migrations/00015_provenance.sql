-- +goose Up
-- Each basis is a confirmation.Basis; empty: no change by an administrator.
ALTER TABLE id_device ADD COLUMN basis TEXT NOT NULL DEFAULT '';
ALTER TABLE id_device ADD COLUMN confirms_until BIGINT NOT NULL DEFAULT 0; -- set if a reset has signed it out
ALTER TABLE id_password ADD COLUMN basis TEXT NOT NULL DEFAULT '';
ALTER TABLE id_password ADD COLUMN claimant TEXT NOT NULL DEFAULT ''; -- key whose next sign-in gets the code of basis; *: any
ALTER TABLE id_factor ADD COLUMN basis TEXT NOT NULL DEFAULT '';
ALTER TABLE id_approval ADD COLUMN basis TEXT NOT NULL DEFAULT '';
ALTER TABLE id_provider ADD COLUMN basis TEXT NOT NULL DEFAULT '';
ALTER TABLE id_oauth_client ADD COLUMN basis TEXT NOT NULL DEFAULT '';
ALTER TABLE id_bot ADD COLUMN basis TEXT NOT NULL DEFAULT '';
ALTER TABLE id_bot ADD COLUMN first_owner TEXT NOT NULL DEFAULT '';
UPDATE id_bot SET first_owner = owner;
ALTER TABLE id_oauth_client ADD COLUMN first_owner TEXT NOT NULL DEFAULT '';
UPDATE id_oauth_client SET first_owner = (SELECT owner FROM id_integration WHERE id = integration);
CREATE INDEX id_device_thumbprint ON id_device (proof);
CREATE TABLE id_link_basis ( -- outlives a link that a directory deletes and creates again
  account TEXT NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  issuer  TEXT NOT NULL,
  subject TEXT NOT NULL,
  basis   TEXT NOT NULL,
  PRIMARY KEY (account, issuer)
);
INSERT INTO id_link_basis (account, issuer, subject, basis) SELECT account, issuer, subject, '' FROM id_link;
CREATE TABLE id_first_sign_in (
  account TEXT NOT NULL PRIMARY KEY REFERENCES id_account (id) ON DELETE CASCADE,
  email   TEXT NOT NULL
);
INSERT INTO id_first_sign_in (account, email) SELECT id, email FROM id_account
  WHERE seen <> created OR id IN (SELECT account FROM id_device UNION SELECT account FROM id_password);

-- +goose Down
DROP TABLE id_first_sign_in;
DROP TABLE id_link_basis;
DROP INDEX id_device_thumbprint;
ALTER TABLE id_oauth_client DROP COLUMN first_owner;
ALTER TABLE id_bot DROP COLUMN first_owner;
ALTER TABLE id_bot DROP COLUMN basis;
ALTER TABLE id_oauth_client DROP COLUMN basis;
ALTER TABLE id_provider DROP COLUMN basis;
ALTER TABLE id_approval DROP COLUMN basis;
ALTER TABLE id_factor DROP COLUMN basis;
ALTER TABLE id_password DROP COLUMN claimant;
ALTER TABLE id_password DROP COLUMN basis;
ALTER TABLE id_device DROP COLUMN confirms_until;
ALTER TABLE id_device DROP COLUMN basis;
