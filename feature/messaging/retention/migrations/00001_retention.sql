-- +goose Up
CREATE TABLE msg_hold (
  domain      TEXT   NOT NULL,
  name        TEXT   NOT NULL,
  accounts    TEXT   NOT NULL, -- sorted, separated by spaces
  spaces      TEXT   NOT NULL, -- sorted, separated by spaces
  placed_by   TEXT   NOT NULL,
  placed      BIGINT NOT NULL,
  released_by TEXT   NOT NULL, -- empty: in force
  released    BIGINT NOT NULL,
  PRIMARY KEY (domain, name)
);
-- The accounts and spaces of the holds in force, and the spaces that those accounts have left.
CREATE TABLE msg_hold_subject (
  domain  TEXT NOT NULL,
  subject TEXT NOT NULL,
  name    TEXT NOT NULL,
  PRIMARY KEY (domain, subject, name)
);
-- States of messages that were replaced while their space was held.
CREATE TABLE msg_revision (
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL,
  version  BIGINT NOT NULL,
  replaced BIGINT NOT NULL,
  message  TEXT   NOT NULL, -- JSON
  PRIMARY KEY (space, sequence, version)
);

-- +goose Down
DROP TABLE msg_revision;
DROP TABLE msg_hold_subject;
DROP TABLE msg_hold;
