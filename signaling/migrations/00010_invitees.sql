-- +goose Up
ALTER TABLE scheduled_meeting ADD COLUMN revision BIGINT NOT NULL DEFAULT 0; -- iCalendar SEQUENCE
CREATE TABLE scheduled_invitee (
  room    TEXT    NOT NULL REFERENCES scheduled_meeting (room) ON DELETE CASCADE,
  invitee TEXT    NOT NULL, -- opaque ID of the account
  seen    BIGINT  NOT NULL, -- the revision that the invitee has acknowledged; -1: none
  removed BOOLEAN NOT NULL, -- by the organizer; the row stays until the invitee has seen that
  PRIMARY KEY (room, invitee)
);
CREATE INDEX scheduled_invitee_account ON scheduled_invitee (invitee);

-- +goose Down
DROP TABLE scheduled_invitee;
ALTER TABLE scheduled_meeting DROP COLUMN revision;
