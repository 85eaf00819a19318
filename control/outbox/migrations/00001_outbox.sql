-- +goose Up
CREATE TABLE webhook_endpoint (
  id            TEXT   NOT NULL PRIMARY KEY,
  due           BIGINT NOT NULL, -- no request before: one is in flight, or the receiver needs a pause
  failures      BIGINT NOT NULL, -- consecutive
  failing_since BIGINT NOT NULL,
  last_error    TEXT   NOT NULL,
  gone          TEXT   NOT NULL  -- hash of the URL that answered 410
);
CREATE TABLE webhook_event (
  endpoint TEXT   NOT NULL,
  id       TEXT   NOT NULL,
  created  BIGINT NOT NULL,
  due      BIGINT NOT NULL,
  attempts BIGINT NOT NULL,
  body     BYTEA  NOT NULL,
  PRIMARY KEY (endpoint, id)
);
CREATE INDEX webhook_event_due ON webhook_event (endpoint, due, id);

-- +goose Down
DROP TABLE webhook_event;
DROP TABLE webhook_endpoint;
