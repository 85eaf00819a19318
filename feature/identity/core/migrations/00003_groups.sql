-- +goose Up
CREATE TABLE id_group (
  id           TEXT NOT NULL PRIMARY KEY,
  organisation TEXT NOT NULL REFERENCES id_organisation (domain),
  name         TEXT NOT NULL,
  UNIQUE (organisation, name)
);
CREATE TABLE id_group_member (
  group_id TEXT NOT NULL REFERENCES id_group (id) ON DELETE CASCADE,
  account  TEXT NOT NULL REFERENCES id_account (id) ON DELETE CASCADE,
  PRIMARY KEY (group_id, account)
);
CREATE INDEX id_group_member_account ON id_group_member (account, group_id);

-- +goose Down
DROP TABLE id_group_member;
DROP TABLE id_group;
