-- +goose Up
CREATE TABLE msg_push (
  device     TEXT   NOT NULL PRIMARY KEY,
  account    TEXT   NOT NULL,
  endpoint   TEXT   NOT NULL UNIQUE,
  public_key BYTEA  NOT NULL,
  auth       BYTEA  NOT NULL,
  renewed    BIGINT NOT NULL
);
CREATE INDEX msg_push_account ON msg_push (account, renewed);

-- +goose Down
DROP TABLE msg_push;
