-- +goose Up
CREATE TABLE id_photo (
  account TEXT  NOT NULL PRIMARY KEY REFERENCES id_account (id) ON DELETE CASCADE,
  version TEXT  NOT NULL, -- random
  image   BYTEA NOT NULL  -- JPEG, as this service has encoded it
);

-- +goose Down
DROP TABLE id_photo;
