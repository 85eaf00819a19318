-- +goose Up
-- The reactions that do not fit into msg_message.reactions.
CREATE TABLE msg_reaction (
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL,
  sender   TEXT   NOT NULL,
  version  BIGINT NOT NULL,
  key_uri  TEXT   NOT NULL, -- empty: the sender has removed them
  content  BYTEA,
  PRIMARY KEY (space, sequence, sender),
  FOREIGN KEY (space, sequence) REFERENCES msg_message (space, sequence) ON DELETE CASCADE
);
CREATE INDEX msg_reaction_version ON msg_reaction (space, sequence, version);
ALTER TABLE msg_message ADD COLUMN reactions_version BIGINT NOT NULL DEFAULT 0; -- the highest in msg_reaction

-- +goose Down
ALTER TABLE msg_message DROP COLUMN reactions_version;
DROP TABLE msg_reaction;
