-- +goose Up
-- The space that owns the room. The column owner then names its organizer.
ALTER TABLE room_access ADD COLUMN space TEXT NOT NULL DEFAULT '';
CREATE INDEX room_access_owner ON room_access (owner);
-- 'closed' or 'replaced' by the owner, which also ends a running meeting; otherwise empty.
ALTER TABLE closed_room ADD COLUMN reason TEXT NOT NULL DEFAULT '';
CREATE TABLE personal_room (
  account TEXT PRIMARY KEY,
  room    TEXT NOT NULL UNIQUE
);
-- A room keeps its organizer after the scheduled meeting has expired.
INSERT INTO room_access (room, owner) SELECT room, account FROM scheduled_meeting WHERE TRUE
  ON CONFLICT (room) DO UPDATE SET owner = excluded.owner;
-- A reset of the links may have been part of a transfer, so such a room does not go to its creator.
INSERT INTO room_access (room, owner) SELECT room, account FROM room_creation WHERE TRUE
  ON CONFLICT (room) DO UPDATE SET owner = excluded.owner WHERE room_access.owner = '' AND room_access.links = 0;

-- +goose Down
DROP TABLE personal_room;
ALTER TABLE closed_room DROP COLUMN reason;
DROP INDEX room_access_owner;
ALTER TABLE room_access DROP COLUMN space;
