-- +goose Up
-- Archives and DLP providers. Their positions are in msg_cursor.
CREATE TABLE msg_subscriber (
  name   TEXT   NOT NULL PRIMARY KEY, -- SERVICE/NAME@DOMAIN
  domain TEXT   NOT NULL,
  seen   BIGINT NOT NULL
);
-- States of messages that were edited or deleted before every subscriber had read them.
CREATE TABLE msg_superseded (
  space    TEXT   NOT NULL,
  version  BIGINT NOT NULL,
  sequence BIGINT NOT NULL,
  sender   TEXT   NOT NULL,
  replaced BIGINT NOT NULL,
  message  TEXT   NOT NULL, -- JSON
  PRIMARY KEY (space, version)
);
CREATE TABLE msg_alert (
  space     TEXT    NOT NULL,
  sequence  BIGINT  NOT NULL,
  revision  BIGINT  NOT NULL,
  provider  TEXT    NOT NULL,
  domain    TEXT    NOT NULL,
  id        TEXT    NOT NULL, -- begins with the time
  sender    TEXT    NOT NULL,
  verdict   TEXT    NOT NULL,
  rule      TEXT    NOT NULL,
  created   BIGINT  NOT NULL,
  announced BOOLEAN NOT NULL,
  PRIMARY KEY (space, sequence, revision, provider)
);
CREATE INDEX msg_alert_id ON msg_alert (domain, id);

-- +goose Down
DROP TABLE msg_alert;
DROP TABLE msg_superseded;
DROP TABLE msg_subscriber;
