-- +goose Up
-- An empty creator is unknown. seniority orders the members that have the same joined_version.
ALTER TABLE msg_space ADD COLUMN creator TEXT NOT NULL DEFAULT '';
ALTER TABLE msg_member ADD COLUMN seniority BIGINT NOT NULL DEFAULT 0;
CREATE TABLE msg_quota (
  account TEXT   NOT NULL,
  kind    TEXT   NOT NULL,
  day     BIGINT NOT NULL, -- since 1970
  used    BIGINT NOT NULL,
  PRIMARY KEY (account, kind)
);

-- +goose Down
DROP TABLE msg_quota;
ALTER TABLE msg_member DROP COLUMN seniority;
ALTER TABLE msg_space DROP COLUMN creator;
