package protect

import "gpcs/internal/conf"

// normalizeTiming applies the changes of p.Speed to c, because an interrupted run may have stored them on only some nodes.
func (p *planner) normalizeTiming(c *conf.Corosync) { p.Speed.SetDeviceTimeout(c) }
