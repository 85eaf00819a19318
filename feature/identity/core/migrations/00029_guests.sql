-- +goose Up
CREATE TABLE id_guest ( -- what a peer last said about one of its accounts
  account      TEXT NOT NULL PRIMARY KEY, -- USER@DOMAIN
  email        TEXT NOT NULL,
  name         TEXT NOT NULL,
  organization TEXT NOT NULL              -- as the peer names itself
);

CREATE TABLE id_guest_former ( -- what it said before
  account      TEXT NOT NULL,
  email        TEXT NOT NULL,
  name         TEXT NOT NULL,
  organization TEXT NOT NULL,
  PRIMARY KEY (account, email, name)
);

-- Version 1.2 would answer that no guest is held. So a guest's check is stored as answered, and is open while this is set.
ALTER TABLE id_hold_check ADD COLUMN open_for_guest BOOLEAN NOT NULL DEFAULT FALSE;

-- +goose Down
ALTER TABLE id_hold_check DROP COLUMN open_for_guest;
DROP TABLE id_guest_former;
DROP TABLE id_guest;
