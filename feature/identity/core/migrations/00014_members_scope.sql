-- +goose Up
-- Clients and grants that predate the scope members:write have it as a part of messages:write.
ALTER TABLE id_oauth_client ADD COLUMN implies_members BOOLEAN NOT NULL DEFAULT FALSE;
ALTER TABLE id_approval ADD COLUMN implies_members BOOLEAN NOT NULL DEFAULT FALSE;
UPDATE id_oauth_client SET implies_members = TRUE, scope = replace(scope, 'messages:write', 'messages:write members:write') WHERE scope LIKE '%messages:write%';
UPDATE id_approval SET implies_members = TRUE, scope = replace(scope, 'messages:write', 'messages:write members:write') WHERE scope LIKE '%messages:write%';

-- +goose Down
UPDATE id_approval SET scope = trim(replace(' ' || scope, ' members:write', ''));
UPDATE id_oauth_client SET scope = trim(replace(' ' || scope, ' members:write', ''));
ALTER TABLE id_approval DROP COLUMN implies_members;
ALTER TABLE id_oauth_client DROP COLUMN implies_members;
