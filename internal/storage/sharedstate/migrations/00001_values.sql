-- +goose Up
CREATE TABLE shared_value (
  name    TEXT   NOT NULL PRIMARY KEY,
  value   TEXT   NOT NULL, -- JSON
  expires BIGINT NOT NULL  -- 0: never
);
CREATE INDEX shared_value_expires ON shared_value (expires);

-- +goose Down
DROP TABLE shared_value;
