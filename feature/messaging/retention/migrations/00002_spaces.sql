-- +goose Up
-- The retention periods that moderators have chosen.
CREATE TABLE msg_space_retention (
  space      TEXT   NOT NULL PRIMARY KEY,
  days       BIGINT NOT NULL, -- 0: the organization's period
  changed_by TEXT   NOT NULL, -- empty: an erased account
  changed    BIGINT NOT NULL
);

-- +goose Down
DROP TABLE msg_space_retention;
