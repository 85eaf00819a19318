-- +goose Up
CREATE TABLE msg_index_segment (
  space  TEXT    NOT NULL,
  number BIGINT  NOT NULL,
  stamp  BIGINT  NOT NULL, -- random; changes with every write
  stale  BOOLEAN NOT NULL,
  oldest BIGINT  NOT NULL,
  newest BIGINT  NOT NULL,
  PRIMARY KEY (space, number)
);
CREATE INDEX msg_index_stale ON msg_index_segment (space, number) WHERE stale;
CREATE TABLE msg_index_counters (
  segment BIGINT NOT NULL PRIMARY KEY, -- a hash of the space and the number
  key_uri TEXT   NOT NULL,
  data    BYTEA  NOT NULL
);
CREATE TABLE msg_index_posting (
  segment  BIGINT NOT NULL,
  label    BIGINT NOT NULL,
  sequence BIGINT NOT NULL,
  value    BIGINT NOT NULL,
  PRIMARY KEY (segment, label)
);

-- +goose Down
DROP TABLE msg_index_posting;
DROP TABLE msg_index_counters;
DROP TABLE msg_index_segment;
