-- +goose Up
CREATE TABLE scheduled_meeting (
  room         TEXT   PRIMARY KEY,
  account      TEXT   NOT NULL, -- opaque ID of the organizer
  uid          TEXT   NOT NULL, -- iCalendar UID
  code         TEXT   NOT NULL,
  title        TEXT   NOT NULL,
  local_start  TEXT   NOT NULL, -- wall-clock time in time_zone, which stays right if the zone's rules change
  time_zone    TEXT   NOT NULL,
  minutes      BIGINT NOT NULL,
  repeat_rule  TEXT   NOT NULL, -- empty for a single meeting
  repeat_until TEXT   NOT NULL,
  ends         BIGINT NOT NULL  -- end of the last occurrence, in microseconds since 1970
);
CREATE INDEX scheduled_meeting_account ON scheduled_meeting (account);
CREATE INDEX scheduled_meeting_ends ON scheduled_meeting (ends);

-- +goose Down
DROP TABLE scheduled_meeting;
