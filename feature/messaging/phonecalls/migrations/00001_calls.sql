-- +goose Up
-- Times are in microseconds since 1970.
CREATE TABLE msg_phone_call (
  account  TEXT   NOT NULL,
  id       TEXT   NOT NULL,
  started  BIGINT NOT NULL,
  state    TEXT   NOT NULL, -- see package phoneline
  expires  BIGINT NOT NULL, -- of the states ringing and dialing
  number   TEXT   NOT NULL,
  name     TEXT   NOT NULL,
  verified BIGINT NOT NULL,
  caller   TEXT   NOT NULL, -- the ID of the calling user, for erasure
  beside   TEXT   NOT NULL,
  seconds  BIGINT NOT NULL,
  seen     BIGINT NOT NULL,
  PRIMARY KEY (id, account)
);
CREATE INDEX msg_phone_call_started ON msg_phone_call (account, started);

-- +goose Down
DROP TABLE msg_phone_call;
