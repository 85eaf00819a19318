-- +goose Up
-- Times are in microseconds since 1970.
CREATE TABLE msg_agenda ( -- meetings that are scheduled in a space
  room     TEXT   NOT NULL PRIMARY KEY,
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL, -- of the announcement
  sender   TEXT   NOT NULL,
  key_uri  TEXT   NOT NULL, -- empty: removed with the announcement
  content  BYTEA,
  starts   BIGINT NOT NULL  -- of the last occurrence when the row was written
);
CREATE INDEX msg_agenda_space ON msg_agenda (space, sequence);
CREATE TABLE msg_calendar_connection (
  account  TEXT   NOT NULL PRIMARY KEY,
  device   TEXT   NOT NULL,
  created  BIGINT NOT NULL,
  resource TEXT   NOT NULL,
  key_uri  TEXT   NOT NULL,
  content  BYTEA  NOT NULL,
  report   BYTEA
);
CREATE TABLE msg_calendar_event ( -- events of users' calendars that have requested a meeting
  account TEXT   NOT NULL,
  event   TEXT   NOT NULL, -- MAC of the UID
  room    TEXT   NOT NULL,
  key_uri TEXT   NOT NULL, -- empty: no title
  content BYTEA,
  starts  BIGINT NOT NULL,
  PRIMARY KEY (account, event)
);

-- +goose Down
DROP TABLE msg_calendar_event;
DROP TABLE msg_calendar_connection;
DROP TABLE msg_agenda;
