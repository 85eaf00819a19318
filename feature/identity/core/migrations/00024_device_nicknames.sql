-- +goose Up
CREATE TABLE id_device_nickname (
  device  TEXT  NOT NULL PRIMARY KEY REFERENCES id_device (id) ON DELETE CASCADE,
  key_uri TEXT  NOT NULL,
  data    BYTEA NOT NULL -- encrypted by the client
);

-- +goose Down
DROP TABLE id_device_nickname;
