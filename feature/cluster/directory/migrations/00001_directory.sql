-- +goose Up
CREATE TABLE room_owner (
  room       TEXT   PRIMARY KEY,
  node       TEXT   NOT NULL,
  instance   BIGINT NOT NULL, -- 0: reserved, no meeting has started yet
  generation BIGINT NOT NULL,
  updated    BIGINT NOT NULL  -- microseconds since 1970
);

CREATE TABLE node_heartbeat (
  node TEXT   PRIMARY KEY,
  beat BIGINT NOT NULL -- changes every second while the node runs
);

-- +goose Down
DROP TABLE node_heartbeat;
DROP TABLE room_owner;
