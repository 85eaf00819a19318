-- +goose Up
-- A monthly series now meets on the last day of a month that lacks its day. The new revision tells invitees
-- to update their calendars. Schedule.ExtendMonthlySeries corrects the column ends.
UPDATE scheduled_meeting SET revision = revision + 1
  WHERE repeat_rule = 'monthly' AND substr(local_start, 9, 2) IN ('29', '30', '31')
  AND NOT EXISTS (SELECT 1 FROM closed_room WHERE closed_room.room = scheduled_meeting.room);

-- +goose Down
SELECT 1;
