-- +goose Up
-- Times are in microseconds since 1970.
CREATE TABLE history_meeting (
  id           TEXT   NOT NULL PRIMARY KEY,
  room         TEXT   NOT NULL,
  organization TEXT   NOT NULL, -- empty: no account created the room
  organizer    TEXT   NOT NULL, -- account that wrote the title
  title        TEXT   NOT NULL,
  search       TEXT   NOT NULL, -- the title, normalized
  started      BIGINT NOT NULL,
  seen         BIGINT NOT NULL
);
CREATE INDEX history_meeting_room ON history_meeting (room, started);
CREATE INDEX history_meeting_started ON history_meeting (started, id);
-- What one process has seen of one participant. A takeover or an upgrade begins a new segment.
CREATE TABLE history_segment (
  id          TEXT   NOT NULL PRIMARY KEY,
  meeting     TEXT   NOT NULL,
  participant TEXT   NOT NULL,
  name        TEXT   NOT NULL,
  search      TEXT   NOT NULL, -- the name, normalized
  account     TEXT   NOT NULL,
  client      TEXT   NOT NULL,
  joined      BIGINT NOT NULL,
  seen        BIGINT NOT NULL,
  reason      TEXT   NOT NULL, -- for leaving; empty: this process saw no leave
  affected    BIGINT NOT NULL, -- 1: the participant's connection had a problem
  summary     TEXT   NOT NULL, -- JSON
  series      BYTEA  NOT NULL
);
CREATE INDEX history_segment_meeting ON history_segment (meeting, participant);
CREATE INDEX history_segment_account ON history_segment (account);

-- +goose Down
DROP TABLE history_segment;
DROP TABLE history_meeting;
