package api

// What nodes ask of each other while one of them sets others up. The endpoints are
// pcsd's, so nodes with pcsd and programs that speak with it use the same shapes.

// File is a file of put_file or remove_file, which take an object of them.
type File struct {
	Name    string `json:"name,omitempty"` // of a file of booth
	Type    string `json:"type"`           // "corosync_authkey"
	Data    string `json:"data,omitempty"` // of a key in base64
	Rewrite bool   `json:"rewrite_existing,omitempty"`
}

// FileResult is what became of a file, or of another thing that a node was to do.
type FileResult struct {
	Code    string `json:"code"` // "written", "conflict", "unexpected" ...
	Message string `json:"message"`
}

// FileResults is the answer to put_file and remove_file.
type FileResults struct {
	Files map[string]FileResult `json:"files"`
}

// Host is the answer to check_host.
type Host struct {
	Services  map[string]Service `json:"services"`
	InCluster bool               `json:"cluster_configuration_exists"`
	GPCS      bool               `json:"gpcs"` // the daemon is ours
}

// Service is what a node says of one service.
type Service struct {
	Installed bool    `json:"installed"`
	Enabled   bool    `json:"enabled"`
	Running   bool    `json:"running"`
	Version   *string `json:"version"`
}

// BoothFiles are the files of an instance of booth: the answer to booth_get_config,
// and what booth_set_config takes.
type BoothFiles struct {
	Config   BoothFile  `json:"config"`
	Authfile *BoothFile `json:"authfile,omitempty"`
}

// BoothFile is a file of booth: the configuration as it is, the key in base64.
type BoothFile struct {
	Name *string `json:"name"`
	Data *string `json:"data"`
}

// ResourcesStillActive begins the error of a node that refuses "destroy" because it could not stop its resources.
// pcsd's routes have no error codes, so clients look for this text.
const ResourcesStillActive = "resources are still active on node"
