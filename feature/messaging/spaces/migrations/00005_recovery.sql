-- +goose Up
-- The points at which a space continued on a replica that may have lacked its last changes.
CREATE TABLE msg_recovery (
  space    TEXT   NOT NULL REFERENCES msg_space (id) ON DELETE CASCADE,
  version  BIGINT NOT NULL, -- with which the space continued
  sequence BIGINT NOT NULL, -- of the last message that the replica had
  PRIMARY KEY (space, version)
);

-- +goose Down
DROP TABLE msg_recovery;
