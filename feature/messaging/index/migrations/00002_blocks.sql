-- +goose Up
CREATE TABLE msg_index_block (
  space   TEXT    NOT NULL,
  number  BIGINT  NOT NULL,
  stamp   BIGINT  NOT NULL, -- random; changes with every write
  stale   BOOLEAN NOT NULL, -- it has no data
  oldest  BIGINT  NOT NULL,
  newest  BIGINT  NOT NULL,
  lowest  BIGINT  NOT NULL, -- sequence number of its first message
  covered BYTEA   NOT NULL, -- bitmap of its messages
  PRIMARY KEY (space, number)
);
CREATE INDEX msg_index_block_stale ON msg_index_block (space, number) WHERE stale;
CREATE TABLE msg_index_data ( -- apart, so that listing blocks reads few pages
  space   TEXT   NOT NULL,
  number  BIGINT NOT NULL,
  key_uri TEXT   NOT NULL,
  data    BYTEA  NOT NULL,
  PRIMARY KEY (space, number)
);

-- +goose Down
DROP TABLE msg_index_data;
DROP TABLE msg_index_block;
