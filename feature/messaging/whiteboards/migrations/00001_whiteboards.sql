-- +goose Up
-- Times and positions are in microseconds since 1970.
CREATE TABLE msg_board (
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL, -- of the card
  latest   BIGINT NOT NULL, -- the highest position so far
  bytes    BIGINT NOT NULL, -- of the entries that are not replaced
  PRIMARY KEY (space, sequence),
  FOREIGN KEY (space, sequence) REFERENCES msg_message (space, sequence) ON DELETE CASCADE
);
CREATE TABLE msg_board_entry (
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL,
  written  BIGINT NOT NULL, -- the position
  id       TEXT   NOT NULL,
  element  TEXT   NOT NULL,
  creator  TEXT   NOT NULL, -- of the element
  sender   TEXT   NOT NULL,
  replaced BIGINT NOT NULL, -- 1: only a legal hold keeps it
  bytes    BIGINT NOT NULL,
  key_uri  TEXT   NOT NULL,
  content  BYTEA  NOT NULL,
  PRIMARY KEY (space, sequence, written),
  FOREIGN KEY (space, sequence) REFERENCES msg_board (space, sequence) ON DELETE CASCADE
);
CREATE INDEX msg_board_entry_element ON msg_board_entry (space, sequence, element, replaced);
CREATE INDEX msg_board_entry_replaced ON msg_board_entry (replaced, creator);
CREATE TABLE msg_board_viewer (
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL,
  account  TEXT   NOT NULL,
  expires  BIGINT NOT NULL,
  PRIMARY KEY (space, sequence, account)
);

-- +goose Down
DROP TABLE msg_board_viewer;
DROP TABLE msg_board_entry;
DROP TABLE msg_board;
