-- +goose Up
ALTER TABLE msg_space ADD COLUMN archived BOOLEAN NOT NULL DEFAULT FALSE;
ALTER TABLE msg_member ADD COLUMN acting BOOLEAN NOT NULL DEFAULT FALSE; -- moderates in place of a leaver
-- The memberships of disabled and deleted accounts. Those of a direct space stay in msg_member too.
CREATE TABLE msg_leaver (
  space           TEXT   NOT NULL REFERENCES msg_space (id) ON DELETE CASCADE,
  account         TEXT   NOT NULL,
  role            TEXT   NOT NULL,
  joined_version  BIGINT NOT NULL,
  joined_sequence BIGINT NOT NULL,
  last_read       BIGINT NOT NULL,
  mentioned       BIGINT NOT NULL,
  notify          TEXT   NOT NULL,
  seniority       BIGINT NOT NULL,
  PRIMARY KEY (space, account)
);
CREATE INDEX msg_leaver_account ON msg_leaver (account, space);

-- +goose Down
DROP TABLE msg_leaver;
ALTER TABLE msg_member DROP COLUMN acting;
ALTER TABLE msg_space DROP COLUMN archived;
