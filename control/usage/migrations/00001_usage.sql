-- +goose Up
-- Each process writes its own running totals, so that a repeated write counts nothing twice.
CREATE TABLE usage_counters (
  day     BIGINT NOT NULL, -- UTC days since 1970
  process TEXT   NOT NULL,
  counter TEXT   NOT NULL,
  total   BIGINT NOT NULL,
  PRIMARY KEY (day, process, counter)
);

CREATE TABLE usage_accounts (
  account  TEXT   NOT NULL PRIMARY KEY, -- a hash of the ID
  last_day BIGINT NOT NULL
);

-- How many accounts were active on a day, by the day of their previous activity. The distinct
-- accounts of any period follow from this without a history of individuals.
CREATE TABLE usage_returns (
  day          BIGINT NOT NULL,
  previous_day BIGINT NOT NULL, -- -1: never
  accounts     BIGINT NOT NULL,
  PRIMARY KEY (day, previous_day)
);

-- +goose Down
DROP TABLE usage_returns;
DROP TABLE usage_accounts;
DROP TABLE usage_counters;
