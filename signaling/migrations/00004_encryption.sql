-- +goose Up
CREATE TABLE room_encryption (
  room       TEXT   PRIMARY KEY,
  policy     TEXT   NOT NULL, -- off, preferred or required
  zero_trust BIGINT NOT NULL  -- 0 or 1
);

-- +goose Down
DROP TABLE room_encryption;
