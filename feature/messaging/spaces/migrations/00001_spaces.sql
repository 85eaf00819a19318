-- +goose Up
CREATE TABLE msg_space (
  id           TEXT    NOT NULL PRIMARY KEY, -- UUID of the KMS resource
  domain       TEXT    NOT NULL,
  pair         TEXT    UNIQUE,               -- the accounts of a direct space, sorted; NULL: a group
  moderated    BOOLEAN NOT NULL,
  title_sender TEXT    NOT NULL,             -- empty: no title
  title_key    TEXT    NOT NULL,
  title        BYTEA,
  members      BIGINT  NOT NULL,
  external     BOOLEAN NOT NULL,
  epoch        BIGINT  NOT NULL,
  sequence     BIGINT  NOT NULL,
  version      BIGINT  NOT NULL,
  updated      BIGINT  NOT NULL,
  expired      BIGINT  NOT NULL DEFAULT 0    -- sequence number up to which messages have expired
);
CREATE TABLE msg_member (
  space           TEXT   NOT NULL REFERENCES msg_space (id),
  account         TEXT   NOT NULL,
  role            TEXT   NOT NULL,
  joined_version  BIGINT NOT NULL,
  joined_sequence BIGINT NOT NULL,
  last_read       BIGINT NOT NULL,
  mentioned       BIGINT NOT NULL,
  notify          TEXT   NOT NULL,
  PRIMARY KEY (space, account)
);
CREATE INDEX msg_member_account ON msg_member (account, space);
CREATE TABLE msg_departure ( -- foreign accounts that have left, and that the KMS may still list
  space   TEXT NOT NULL REFERENCES msg_space (id) ON DELETE CASCADE,
  account TEXT NOT NULL,
  PRIMARY KEY (space, account)
);
CREATE TABLE msg_message (
  space      TEXT   NOT NULL REFERENCES msg_space (id),
  sequence   BIGINT NOT NULL,
  version    BIGINT NOT NULL,
  id         TEXT   NOT NULL,
  kind       TEXT   NOT NULL,
  sender     TEXT   NOT NULL,
  thread     BIGINT NOT NULL, -- 0: not a reply
  replies    BIGINT NOT NULL,
  revision   BIGINT NOT NULL,
  created    BIGINT NOT NULL,
  key_uri    TEXT   NOT NULL, -- empty: no content
  content    BYTEA,
  accounts   TEXT   NOT NULL, -- separated by spaces
  reactions  TEXT   NOT NULL, -- JSON, or empty
  deleted_by TEXT   NOT NULL,
  PRIMARY KEY (space, sequence)
);
CREATE UNIQUE INDEX msg_message_id ON msg_message (space, id);
CREATE INDEX msg_message_version ON msg_message (space, version);
CREATE INDEX msg_message_thread ON msg_message (space, thread, sequence);

-- +goose Down
DROP TABLE msg_message;
DROP TABLE msg_departure;
DROP TABLE msg_member;
DROP TABLE msg_space;
