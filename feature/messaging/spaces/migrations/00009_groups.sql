-- +goose Up
-- See groupsync.Table.
CREATE TABLE msg_group_link (
  space    TEXT NOT NULL PRIMARY KEY REFERENCES msg_space (id),
  domain   TEXT NOT NULL,
  group_id TEXT NOT NULL,
  name     TEXT NOT NULL,
  state    TEXT NOT NULL,
  digest   TEXT NOT NULL,
  revision TEXT NOT NULL
);
CREATE TABLE msg_group_account (
  space   TEXT    NOT NULL REFERENCES msg_group_link (space),
  account TEXT    NOT NULL,
  added   BOOLEAN NOT NULL, -- by the group, and not by a member
  PRIMARY KEY (space, account)
);
ALTER TABLE msg_space ADD COLUMN deleted BOOLEAN NOT NULL DEFAULT FALSE;

-- +goose Down
ALTER TABLE msg_space DROP COLUMN deleted;
DROP TABLE msg_group_account;
DROP TABLE msg_group_link;
