package api

// PathFenceDevice accepts a POST of a FenceDeviceRequest and returns a FenceDeviceResult.
const PathFenceDevice = "/api/gpcs/v1/fence/device"

// The actions of a FenceDeviceRequest. All except the last run on the node that receives the request.
const (
	DeviceMonitor  = "monitor"  // succeed if the device works
	DeviceRetest   = "retest"   // repeat this node's periodic test, and succeed if the device works
	DeviceList     = "list"     // return the machines that the device controls
	DeviceCheck    = "check"    // report whether the device can fence Node
	DeviceIdentify = "identify" // return the GUID that the device's BMC reports, if any
	DeviceAddDisk  = "add-disk" // give Node access to Disks, which are about to be added to a SCSI device
)

// FenceDeviceRequest is a request to run an action other than fencing on one configured fence device.
type FenceDeviceRequest struct {
	Do     string   `json:"do"`
	Device string   `json:"device"`
	Node   string   `json:"node,omitempty"`
	Disks  []string `json:"disks,omitempty"`
	// Timeout is in seconds. 0 means stonith-timeout.
	Timeout int32 `json:"timeout,omitempty"`
}

// FenceDeviceResult is the response to a FenceDeviceRequest that succeeded.
type FenceDeviceResult struct {
	Targets  []string `json:"targets,omitempty"`
	CanFence bool     `json:"can_fence,omitempty"`
	GUID     string   `json:"guid,omitempty"`
}
