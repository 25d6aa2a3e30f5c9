package command

// BackupState is what the leader knows about the continuous backup. Its times are log times in ms.
type BackupState struct {
	Cluster   string `cbor:"1,keyasint"`           // its id. A restored cluster inherits a state that is not its own
	At        int64  `cbor:"2,keyasint"`           // of this state
	Position  int64  `cbor:"3,keyasint"`           // the backup may lack the changes after this time
	IsBehind  bool   `cbor:"4,keyasint,omitempty"` // because of a failure, or by more than a minute
	Place     string `cbor:"5,keyasint,omitempty"` // a hash of backup.url; "" = there is no base yet
	Checked   int64  `cbor:"6,keyasint,omitempty"` // the newest moment whose base and log were read back
	ReplayMS  int64  `cbor:"7,keyasint,omitempty"` // estimated time to apply the log after the newest base
	FilesRead int64  `cbor:"8,keyasint,omitempty"` // uploaded files that the current pass has read back
	FilesDue  int64  `cbor:"9,keyasint,omitempty"` // start of the next such pass

	Verified int64 `cbor:"10,keyasint,omitempty"` // the newest intact moment that `madang verify` has restored
}

// NoteBackup stores the state of the continuous backup, unless the cluster has a newer one.
type NoteBackup struct {
	State   BackupState `cbor:"1,keyasint"`
	IsFirst bool        `cbor:"2,keyasint,omitempty"` // store it only if the cluster has none
}

func (c *NoteBackup) valid() bool { return true }
