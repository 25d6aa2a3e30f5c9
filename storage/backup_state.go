package storage

import "github.com/madang-chat/madang/storage/command"

func (t *tx) noteBackup(c *command.NoteBackup) command.Result {
	old := findRecord[command.BackupState](t, key(prefixBackupState))
	if old != nil && old.Cluster == c.State.Cluster && (c.IsFirst || old.At > c.State.At) {
		return command.Result{Present: true}
	}
	t.set(key(prefixBackupState), encodeRecord(&c.State))
	return command.Result{}
}

// BackupState returns the state of this cluster's continuous backup. If it has none, only Cluster is set.
func (s *Store) BackupState() (state command.BackupState, err error) {
	identity, err := s.ClusterIdentity()
	if err == nil {
		_, err = s.getRecord(key(prefixBackupState), &state)
	}
	if state.Cluster != identity.ID {
		state = command.BackupState{Cluster: identity.ID}
	}
	return state, err
}
