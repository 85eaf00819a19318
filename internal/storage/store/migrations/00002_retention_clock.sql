-- +goose Up
-- One row: the state of package retention, in microseconds.
CREATE TABLE retention_clock (
  id      BIGINT PRIMARY KEY,
  at      BIGINT NOT NULL,
  jump    BIGINT NOT NULL, -- 0: none
  elapsed BIGINT NOT NULL
);

-- +goose Down
DROP TABLE retention_clock;
