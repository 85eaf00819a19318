-- +goose Up
CREATE TABLE msg_xmpp_contact (
  account   TEXT    NOT NULL,
  contact   TEXT    NOT NULL,
  blocked   BOOLEAN NOT NULL DEFAULT FALSE,
  shared    BOOLEAN NOT NULL DEFAULT FALSE,
  requested BOOLEAN NOT NULL DEFAULT FALSE,
  pending   BOOLEAN NOT NULL DEFAULT FALSE,    -- the contact has yet to be told of shared
  approved  BOOLEAN NOT NULL DEFAULT FALSE,    -- the contact shares its presence
  presence  TEXT    NOT NULL DEFAULT 'offline', -- of the contact
  PRIMARY KEY (account, contact)
);
CREATE TABLE msg_xmpp_outbox (
  space      TEXT    NOT NULL,
  sequence   BIGINT  NOT NULL,
  contact    TEXT    NOT NULL,
  revision   BIGINT  NOT NULL,
  correction BOOLEAN NOT NULL, -- an earlier revision has left the outbox
  queued     BIGINT  NOT NULL,
  PRIMARY KEY (space, sequence)
);

-- +goose Down
DROP TABLE msg_xmpp_outbox;
DROP TABLE msg_xmpp_contact;
