-- +goose Up
CREATE TABLE id_oauth_client (
  integration   TEXT NOT NULL PRIMARY KEY REFERENCES id_integration (id) ON DELETE CASCADE,
  secret_salt   TEXT NOT NULL, -- the secret derives from it and the seed; empty: a public client
  grant_types   TEXT NOT NULL, -- the three lists are separated by spaces
  scope         TEXT NOT NULL,
  redirect_uris TEXT NOT NULL,
  bot           TEXT NOT NULL  -- account of client_credentials; may have been deleted
);
CREATE TABLE id_oauth_subject (
  client  TEXT NOT NULL REFERENCES id_integration (id) ON DELETE CASCADE,
  subject TEXT NOT NULL, -- the client's own ID of the user
  account TEXT NOT NULL UNIQUE REFERENCES id_account (id) ON DELETE CASCADE,
  PRIMARY KEY (client, subject)
);
-- An approval with a grant type is an OAuth grant.
ALTER TABLE id_approval ADD COLUMN grant_type TEXT NOT NULL DEFAULT '';
ALTER TABLE id_approval ADD COLUMN scope TEXT NOT NULL DEFAULT '';
ALTER TABLE id_approval ADD COLUMN expires BIGINT NOT NULL DEFAULT 0;
CREATE INDEX id_approval_expires ON id_approval (expires);

-- +goose Down
UPDATE id_device SET closed = seen WHERE closed = 0 AND id LIKE 'di\_o\_%' ESCAPE '\';
DELETE FROM id_approval WHERE grant_type <> '';
DROP INDEX id_approval_expires;
ALTER TABLE id_approval DROP COLUMN expires;
ALTER TABLE id_approval DROP COLUMN scope;
ALTER TABLE id_approval DROP COLUMN grant_type;
DROP TABLE id_oauth_subject;
DROP TABLE id_oauth_client;
