-- +goose Up
-- The threads in which a member's read position differs from msg_member.last_read.
CREATE TABLE msg_read (
  space     TEXT   NOT NULL REFERENCES msg_space (id) ON DELETE CASCADE,
  account   TEXT   NOT NULL,
  thread    BIGINT NOT NULL, -- 0: the messages that are not replies
  last_read BIGINT NOT NULL,
  PRIMARY KEY (space, account, thread)
);
-- The mentions that a member has read ahead of the read position.
CREATE TABLE msg_read_mention (
  space    TEXT   NOT NULL,
  account  TEXT   NOT NULL,
  sequence BIGINT NOT NULL,
  PRIMARY KEY (space, sequence, account),
  FOREIGN KEY (space, sequence) REFERENCES msg_message (space, sequence) ON DELETE CASCADE
);
CREATE INDEX msg_message_reply ON msg_message (space, sequence, thread) WHERE thread <> 0;
CREATE INDEX msg_message_mention ON msg_message (space, sequence) WHERE accounts <> '';

-- +goose Down
DROP INDEX msg_message_mention;
DROP INDEX msg_message_reply;
DROP TABLE msg_read_mention;
DROP TABLE msg_read;
