-- +goose Up
-- Times are in microseconds since 1970.
CREATE TABLE msg_call (
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL, -- of the card
  answered BIGINT NOT NULL, -- 0: never
  PRIMARY KEY (space, sequence),
  FOREIGN KEY (space, sequence) REFERENCES msg_message (space, sequence) ON DELETE CASCADE
);
CREATE TABLE msg_call_party (
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL,
  account  TEXT   NOT NULL,
  started  BIGINT NOT NULL, -- of the call
  state    TEXT   NOT NULL, -- ringing, declined, joined, left, or missed once that is acknowledged
  expires  BIGINT NOT NULL, -- of the states ringing and joined
  attended BIGINT NOT NULL, -- the last time in the call; 0: never
  PRIMARY KEY (space, sequence, account),
  FOREIGN KEY (space, sequence) REFERENCES msg_call (space, sequence) ON DELETE CASCADE
);
CREATE INDEX msg_call_party_account ON msg_call_party (account, started);

-- +goose Down
DROP TABLE msg_call_party;
DROP TABLE msg_call;
