-- +goose Up
-- The users whose chat messages are in a copy that another member may have posted.
CREATE TABLE msg_call_author (
  space    TEXT   NOT NULL,
  sequence BIGINT NOT NULL, -- of the copy
  author   TEXT   NOT NULL, -- a user ID
  PRIMARY KEY (space, sequence, author),
  FOREIGN KEY (space, sequence) REFERENCES msg_message (space, sequence) ON DELETE CASCADE
);
CREATE INDEX msg_call_author_author ON msg_call_author (author, space, sequence);

-- +goose Down
DROP TABLE msg_call_author;
