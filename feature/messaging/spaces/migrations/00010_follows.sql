-- +goose Up
-- The threads of groups that each member follows.
CREATE TABLE msg_follow (
  space   TEXT   NOT NULL,
  account TEXT   NOT NULL,
  thread  BIGINT NOT NULL,
  PRIMARY KEY (space, thread, account),
  FOREIGN KEY (space, thread) REFERENCES msg_message (space, sequence) ON DELETE CASCADE
);
CREATE INDEX msg_follow_account ON msg_follow (space, account, thread);
INSERT INTO msg_follow (space, account, thread)
  SELECT DISTINCT m.space, m.account, r.sequence FROM msg_message g CROSS JOIN msg_message r CROSS JOIN msg_space s CROSS JOIN msg_member m
  WHERE g.thread <> 0 AND r.space = g.space AND r.sequence = g.thread AND s.id = g.space AND s.pair IS NULL
  AND m.space = g.space AND m.account IN (g.sender, r.sender);

-- +goose Down
DROP TABLE msg_follow;
