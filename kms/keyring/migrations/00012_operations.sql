-- +goose Up
CREATE TABLE kr_single ( -- organizations in single-administrator mode
  org TEXT NOT NULL PRIMARY KEY
);
CREATE TABLE kr_rotation ( -- the schedule of master key rotation
  org     TEXT    NOT NULL PRIMARY KEY,
  since   BIGINT  NOT NULL, -- retention time at which the current period began
  days    BIGINT  NOT NULL,
  pending BOOLEAN NOT NULL  -- keys remain to be rewrapped
);

-- +goose Down
DROP TABLE kr_rotation;
DROP TABLE kr_single;
