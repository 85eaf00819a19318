-- +goose Up
-- The directories of all recordings: their parts, and their encrypted videos. Times are in
-- microseconds since 1970.
CREATE TABLE rec_directory (
  id          TEXT   NOT NULL PRIMARY KEY,
  recording   TEXT   NOT NULL, -- ID of the first part
  room        TEXT   NOT NULL,
  owner       TEXT   NOT NULL, -- account ID; empty: none
  node        TEXT   NOT NULL,
  state       TEXT   NOT NULL, -- of a part: running, moved or ended; otherwise video
  ended       BIGINT NOT NULL, -- of a running part: its latest update
  description TEXT   NOT NULL, -- JSON
  on_disk     BIGINT NOT NULL, -- 1: the node has a copy
  in_bucket   BIGINT NOT NULL, -- 1: the bucket has a complete copy
  deleted     BIGINT NOT NULL  -- 1: all copies are to be removed; the row stays
);
CREATE INDEX rec_directory_recording ON rec_directory (recording);
CREATE INDEX rec_directory_room ON rec_directory (room);
CREATE INDEX rec_directory_owner ON rec_directory (owner);
CREATE INDEX rec_directory_removal ON rec_directory (deleted, on_disk, in_bucket);
-- The recordings that have a file key.
CREATE TABLE rec_entry (
  id        TEXT   NOT NULL PRIMARY KEY, -- UUID of the KMS resource
  owner     TEXT   NOT NULL,
  room      TEXT   NOT NULL,
  created   BIGINT NOT NULL,
  key_uri   TEXT   NOT NULL,
  sealed    TEXT   NOT NULL, -- title and file key, encrypted, in base64
  recording TEXT   NOT NULL, -- empty until the recording has started
  state     TEXT   NOT NULL, -- recording, preparing, ready or failed
  reason    TEXT   NOT NULL,
  notes     TEXT   NOT NULL, -- JSON array
  duration  BIGINT NOT NULL, -- microseconds
  video     TEXT   NOT NULL, -- ID of its directory
  bytes     BIGINT NOT NULL, -- of the video
  parts     BIGINT NOT NULL, -- number of parts that the last rendering had
  due       BIGINT NOT NULL, -- of the next attempt to render, or the end of a lease; 0: none
  lease     TEXT   NOT NULL  -- random ID of the attempt under way
);
CREATE INDEX rec_entry_owner ON rec_entry (owner, created);
CREATE INDEX rec_entry_recording ON rec_entry (recording);
CREATE INDEX rec_entry_due ON rec_entry (due);
CREATE TABLE rec_share (
  entry   TEXT NOT NULL,
  account TEXT NOT NULL,
  PRIMARY KEY (entry, account)
);
CREATE INDEX rec_share_account ON rec_share (account);
-- The file key, encrypted to each recording connector that may render the video.
CREATE TABLE rec_connector_key (
  entry     TEXT  NOT NULL,
  connector TEXT  NOT NULL,
  sealed    BYTEA NOT NULL,
  PRIMARY KEY (entry, connector)
);

-- +goose Down
DROP TABLE rec_connector_key;
DROP TABLE rec_share;
DROP TABLE rec_entry;
DROP TABLE rec_directory;
