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

	Version string   `json:"version,omitempty" doc:"absent for a node that is not up, and for the first release, which does not report it"`
	Level   int      `json:"level,omitempty" doc:"highest level that the node supports; absent for a node that is not up"`
	Failed  []string `json:"failed,omitempty" doc:"checks of /readyz that fail there: disk"`

	FilesMissing int `json:"files_missing,omitempty" doc:"files that the voter has still to fetch from another"`
	FilesLost    int `json:"files_lost,omitempty" doc:"files that the voter has found on no voter"`
}
