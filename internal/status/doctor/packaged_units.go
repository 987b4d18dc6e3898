package doctor

import (
	"path"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

var packagedMySQL = map[string][]string{"config": {"/etc/my.cnf", "/etc/mysql/my.cnf"}, "datadir": {"/var/lib/mysql"}}

// packagedInstances maps an agent of usualUnits to the parameters that select an instance of its service, with the
// values of the instance that the distribution's unit starts. PostgreSQL is absent, because one unit can start several
// databases.
var packagedInstances = map[string]map[string][]string{
	"apache": {"configfile": {"/etc/apache2/apache2.conf", "/etc/apache2/httpd.conf", "/etc/httpd/conf/httpd.conf"}},
	"galera": packagedMySQL, "mariadb": packagedMySQL, "mysql": packagedMySQL,
	"named":     {"named_config": {"/etc/bind/named.conf", "/etc/named.conf"}, "named_rootdir": nil},
	"nfsserver": {},
	"nginx":     {"configfile": {"/etc/nginx/nginx.conf"}},
	"redis":     {"config": {"/etc/redis.conf", "/etc/redis/redis.conf"}},
	"slapd":     {"config": {"/etc/ldap/slapd.d", "/etc/openldap/slapd.d"}},
}

// CompetingUnits returns the units that may start the service of a primitive outside the cluster. A unit is Exact if
// the resource names it, or if the resource runs the instance that the distribution has configured.
func CompetingUnits(r *model.Resource, params option.Values) []api.UnitFact {
	selectors, isPackaged := packagedInstances[r.Type]
	for name, packaged := range selectors {
		if value := params.Get(name); value != "" && !slices.Contains(packaged, path.Clean(value)) {
			isPackaged = false
		}
	}
	units := unitsOf(r)
	for i := range units {
		units[i].Exact = units[i].Exact || isPackaged
	}
	return units
}
