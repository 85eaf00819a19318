-- +goose Up
CREATE TABLE msg_foreign_space (
  account TEXT   NOT NULL,
  space   TEXT   NOT NULL,
  domain  TEXT   NOT NULL, -- of the home installation
  state   TEXT   NOT NULL, -- JSON of the last known state; empty: none
  noted   BIGINT NOT NULL, -- time at which the home installation last announced the space
  PRIMARY KEY (account, space)
);
CREATE INDEX msg_foreign_space_domain ON msg_foreign_space (domain);
CREATE INDEX msg_foreign_space_id ON msg_foreign_space (space);

-- +goose Down
DROP TABLE msg_foreign_space;
