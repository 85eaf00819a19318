-- +goose Up
ALTER TABLE webhook_event ADD COLUMN topic TEXT NOT NULL DEFAULT '';   -- the room or space, if any
ALTER TABLE webhook_event ADD COLUMN deferred BIGINT NOT NULL DEFAULT 0; -- 1: in the backlog of its topic
CREATE INDEX webhook_event_prompt ON webhook_event (endpoint, due, id) WHERE deferred = 0;
CREATE INDEX webhook_event_deferred ON webhook_event (endpoint, topic, due, id) WHERE deferred = 1;
CREATE INDEX webhook_event_topic ON webhook_event (topic, endpoint, deferred);

-- +goose Down
DROP INDEX webhook_event_topic;
DROP INDEX webhook_event_deferred;
DROP INDEX webhook_event_prompt;
ALTER TABLE webhook_event DROP COLUMN deferred;
ALTER TABLE webhook_event DROP COLUMN topic;
