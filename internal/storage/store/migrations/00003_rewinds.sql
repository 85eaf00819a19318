-- +goose Up
-- The number of commits on each lane of each data directory.
CREATE TABLE store_lane (
  writer  BIGINT NOT NULL,
  lane    BIGINT NOT NULL,
  commits BIGINT NOT NULL,
  at      BIGINT NOT NULL, -- of the last one, in microseconds
  PRIMARY KEY (writer, lane)
);

-- An epoch begins with the database, and at each restore or rewind. The first identifies the database.
CREATE TABLE store_epoch (
  epoch      BIGINT NOT NULL PRIMARY KEY,
  kept_until BIGINT NOT NULL, -- the last write that a rewind has kept; 0: unknown
  noticed    BIGINT NOT NULL  -- 0: no rewind
);

-- +goose Down
DROP TABLE store_epoch;
DROP TABLE store_lane;
