package api

// ClusterStatus is the state of the cluster as one node sees it. Node and Leader are node names; Leader is "" if it is
// unknown.
type ClusterStatus struct {
	Node    string        `json:"node"`
	Leader  string        `json:"leader"`
	Role    string        `json:"role"` // leader, follower, candidate, replica
	Term    uint64        `json:"term"`
	Applied uint64        `json:"applied"`
	Level   int           `json:"level" doc:"level of the formats and rules in use; madang cluster upgrade raises it"`
	Nodes   []ClusterNode `json:"nodes"`

	UsersOnline int  `json:"users_online" doc:"users who are online on any node, each once"`
	Users       *int `json:"users,omitempty" doc:"users who have a profile or have logged in; absent until they are counted"`
	Rooms       *int `json:"rooms,omitempty" doc:"rooms, direct ones included; absent until they are counted"`

	Backup *BackupStatus `json:"backup,omitempty" doc:"absent without a continuous backup"`
}

// BackupStatus is the state of the continuous backup. The leader renews it once a minute.
type BackupStatus struct {
	CompleteUntil  int64 `json:"complete_until,omitempty" doc:"time in ms up to which all changes are uploaded"`
	CheckedUntil   int64 `json:"checked_until,omitempty" doc:"newest time in ms whose base and log were read back intact"`
	VerifiedMoment int64 `json:"verified_moment,omitempty" doc:"newest intact time in ms that madang verify restored"`
}

// ClusterNode is one node of the cluster's configuration.
type ClusterNode struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
	Up      bool   `json:"up" doc:"the answering node had contact with it in the last seconds"`

	Zone        string `json:"zone,omitempty"`
	Connections int    `json:"connections"`
	Draining    bool   `json:"draining,omitempty"`

	Version string   `json:"version,omitempty" doc:"absent for a node that is not up"`
	Level   int      `json:"level,omitempty" doc:"highest level that the node supports; absent for a node that is not up"`
	Failed  []string `json:"failed,omitempty" doc:"checks of /readyz?leader that fail there: disk, leader"`

	SnapshotPercent *int `json:"snapshot_percent,omitempty" doc:"how much of the leader's store the node has received; only during a transfer"`

	FilesMissing int `json:"files_missing,omitempty" doc:"files that the voter has still to fetch from another"`
	FilesLost    int `json:"files_lost,omitempty" doc:"files that the voter has found on no voter"`

	// These are absent for a node that is not up, or runs a release that does not report them.
	UsersOnline    *int     `json:"users_online,omitempty" doc:"users with a connection to the node"`
	CPU            *float64 `json:"cpu,omitempty" doc:"cores in use, over 5 seconds"`
	Lag            *uint64  `json:"lag,omitempty" doc:"raft entries that other nodes have applied and this one has not"`
	MemoryBytes    uint64   `json:"memory_bytes,omitempty" doc:"memory of the process"`
	DiskFreeBytes  *uint64  `json:"disk_free_bytes,omitempty" doc:"free space on the disk of node.data_dir"`
	DiskTotalBytes uint64   `json:"disk_total_bytes,omitempty" doc:"size of that disk"`
	StoreBytes     uint64   `json:"store_bytes,omitempty" doc:"size of the store, without the log and uploaded files"`
	StartedAt      int64    `json:"started_at,omitempty" doc:"when the node started, in ms since the epoch"`
}
