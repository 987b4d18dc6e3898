// Package all links every command into a program. A package that enumerates or decodes commands imports it for its
// side effect, because a command is registered only when its package is initialized.
package all

import (
	_ "gpcs/internal/admin/command/accesscmd"
	_ "gpcs/internal/admin/command/applicationcmd"
	_ "gpcs/internal/admin/command/boothcmd"
	_ "gpcs/internal/admin/command/clustercmd"
	_ "gpcs/internal/admin/command/configcmd"
	_ "gpcs/internal/admin/command/constraintcmd"
	_ "gpcs/internal/admin/command/filescmd"
	_ "gpcs/internal/admin/command/nodecmd"
	_ "gpcs/internal/admin/command/postgresqlcmd"
	_ "gpcs/internal/admin/command/resourcecmd"
	_ "gpcs/internal/admin/command/statuscmd"
	_ "gpcs/internal/admin/command/stonithcmd"
	_ "gpcs/internal/admin/command/switchovercmd"
)
