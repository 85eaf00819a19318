-- +goose Up
CREATE TABLE id_guest ( -- what a peer last said about one of its accounts
  account      TEXT NOT NULL PRIMARY KEY, -- USER@DOMAIN
  email        TEXT NOT NULL,
  name         TEXT NOT NULL,
  organization TEXT NOT NULL              -- as the peer names itself
);

-- +goose Down
DROP TABLE id_guest;
