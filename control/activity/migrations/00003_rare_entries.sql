-- +goose Up
-- These indexes omit the most frequent entries, which a reader finds at once without them.
CREATE INDEX activity_event ON activity (event, at, id) WHERE event <> 'participant.joined' AND event <> 'participant.left';
CREATE INDEX activity_outcome ON activity (outcome, at, id) WHERE outcome <> 'done';

-- +goose Down
DROP INDEX activity_outcome;
DROP INDEX activity_event;
