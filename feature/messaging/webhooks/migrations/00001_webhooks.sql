-- +goose Up
CREATE TABLE msg_webhook (
  id       TEXT   NOT NULL PRIMARY KEY,
  account  TEXT   NOT NULL,
  approval TEXT   NOT NULL, -- key thumbprint of the integration that has registered it, or empty
  url      TEXT   NOT NULL,
  secret   TEXT   NOT NULL,
  events   TEXT   NOT NULL, -- separated by spaces; empty: all
  space    TEXT   NOT NULL, -- empty: all
  created  BIGINT NOT NULL
);
CREATE INDEX msg_webhook_account ON msg_webhook (account);

-- +goose Down
DROP TABLE msg_webhook;
