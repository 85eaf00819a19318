-- +goose Up
CREATE TABLE id_hold_check ( -- asks the appliance whether a legal hold covers an account
  id       TEXT NOT NULL PRIMARY KEY,
  account  TEXT NOT NULL,
  expires  BIGINT NOT NULL,
  answered BOOLEAN NOT NULL DEFAULT FALSE,
  held     BOOLEAN NOT NULL DEFAULT FALSE
);

-- +goose Down
DELETE FROM id_counter WHERE name = 'hold checker';
DROP TABLE id_hold_check;
