-- +goose Up
CREATE TABLE msg_file (
  id       TEXT   NOT NULL PRIMARY KEY,
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL, -- of the message that has claimed it, or 0
  owner    TEXT   NOT NULL,
  size     BIGINT NOT NULL, -- of the plaintext
  charge   BIGINT NOT NULL, -- bytes that count against the quotas
  received BIGINT NOT NULL, -- number of chunks
  state    TEXT   NOT NULL, -- unsent, sent, or released: waiting for the removal of its blobs
  updated  BIGINT NOT NULL
);
CREATE INDEX msg_file_message ON msg_file (space, sequence);
CREATE INDEX msg_file_owner ON msg_file (owner, state, charge);
CREATE INDEX msg_file_state ON msg_file (state, updated);
CREATE TABLE msg_chunk (
  file     TEXT   NOT NULL REFERENCES msg_file (id),
  position BIGINT NOT NULL,
  name     TEXT   NOT NULL, -- of the blob
  PRIMARY KEY (file, position)
);

-- +goose Down
DROP TABLE msg_chunk;
DROP TABLE msg_file;
