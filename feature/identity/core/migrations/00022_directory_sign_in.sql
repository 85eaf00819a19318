-- +goose Up
ALTER TABLE id_directory ADD COLUMN client_key TEXT NOT NULL DEFAULT ''; -- wrapped
ALTER TABLE id_directory ADD COLUMN basis TEXT NOT NULL DEFAULT '';
-- The value of modified at which the user's addresses were copied to id_directory_email.
ALTER TABLE id_directory_user ADD COLUMN emails_indexed BIGINT NOT NULL DEFAULT 0;
CREATE INDEX id_directory_user_unindexed ON id_directory_user (directory) WHERE emails_indexed <> modified;
CREATE TABLE id_directory_email (
  account TEXT NOT NULL REFERENCES id_directory_user (account) ON DELETE CASCADE,
  address TEXT NOT NULL, -- in lower case
  PRIMARY KEY (account, address)
);
CREATE INDEX id_directory_email_address ON id_directory_email (address);
CREATE INDEX id_directory_group_external ON id_directory_group (directory, external_id);
CREATE INDEX id_directory_group_name ON id_directory_group (directory, lower(name));

-- +goose Down
DROP INDEX id_directory_group_name;
DROP INDEX id_directory_group_external;
DROP TABLE id_directory_email;
DROP INDEX id_directory_user_unindexed;
ALTER TABLE id_directory_user DROP COLUMN emails_indexed;
ALTER TABLE id_directory DROP COLUMN basis;
ALTER TABLE id_directory DROP COLUMN client_key;
