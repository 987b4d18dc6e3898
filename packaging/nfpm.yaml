# The nfpm configuration of the package gpcs. packaging/build stages the files below $STAGE in their installed
# layout. It adds the license, and the relations to the packages that packaging/transitional/packages lists.
name: gpcs
arch: ${ARCH}
platform: linux
version: ${VERSION}
release: "1"
section: admin
priority: optional
maintainer: gpcs maintainers
vendor: gpcs
description: |-
  high-availability cluster manager in two programs
  gpcs keeps services running when machines fail. It replaces pcs, pcsd,
  Corosync and Pacemaker with one daemon and one command-line tool, and uses the
  same commands, configuration files and agents.
changelog: dist/changelog.yaml

contents:
  - src: ${STAGE}
    dst: /
    type: tree
    expand: true
  # Owned by root, as in the Pacemaker, Corosync and pcs packages.
  - {dst: /etc/corosync, type: dir}
  - {dst: /etc/corosync/uidgid.d, type: dir}
  - {dst: /etc/pacemaker, type: dir}
  - {dst: /var/lib/corosync, type: dir}
  - {dst: /var/lib/gpcs, type: dir, file_info: {mode: 0700}}
  - {dst: /var/lib/pacemaker, type: dir}
  - {dst: /var/lib/pcsd, type: dir, file_info: {mode: 0700}}
  - {dst: /var/log/pcsd, type: dir}
  # Owned by hacluster. rpm resolves the owner after %pre has created the user.
  # dpkg resolves it before postinst runs, so postinst changes the owner itself.
  - {dst: /var/lib/pacemaker/cib, type: dir, packager: deb}
  - {dst: /var/lib/pacemaker/pengine, type: dir, packager: deb}
  - {dst: /var/log/pacemaker, type: dir, packager: deb}
  - {dst: /var/lib/pacemaker/cib, type: dir, packager: rpm, file_info: {mode: 0750, owner: hacluster, group: haclient}}
  - {dst: /var/lib/pacemaker/pengine, type: dir, packager: rpm, file_info: {mode: 0750, owner: hacluster, group: haclient}}
  - {dst: /var/log/pacemaker, type: dir, packager: rpm, file_info: {mode: 0750, owner: hacluster, group: haclient}}
  - {src: packaging/default, dst: /etc/default/gpcsd, type: config, packager: deb, file_info: {mode: 0644}}
  - {src: packaging/default, dst: /etc/sysconfig/gpcsd, type: config|noreplace, packager: rpm, file_info: {mode: 0644}}
  - {src: packaging/ufw/gpcs, dst: /etc/ufw/applications.d/gpcs, type: config, packager: deb, file_info: {mode: 0644}}
  - {src: packaging/pam/deb, dst: /etc/pam.d/pcsd, type: config, packager: deb, file_info: {mode: 0644}}
  - {src: packaging/pam/rpm, dst: /etc/pam.d/pcsd, type: config|noreplace, packager: rpm, file_info: {mode: 0644}}

overrides:
  deb:
    depends: [adduser, debconf, libc6, libpam0g]
    # pacemaker-common has the sample alert agents that guides copy, the SNMP MIB, and the schemas that crmsh reads.
    recommends: [resource-agents, iproute2, bzip2, pacemaker-common]
    # On Debian 13, fence-agents installs about 600 packages, mostly cloud SDKs. It must stay in this list, because
    # "apt-get autoremove" would otherwise remove the agents that an earlier release or Pacemaker has recommended.
    suggests: [fence-agents, booth, booth-pacemaker, libnss3-tools, nftables]
    scripts:
      preinstall: dist/deb-preinst # packaging/build inserts the guards into the scripts in dist
      postinstall: packaging/deb/postinst
      preremove: packaging/deb/prerm
      postremove: packaging/deb/postrm
  rpm:
    depends: [shadow-utils, systemd]
    recommends: [resource-agents, fence-agents-all, iproute, bzip2, pam]
    # rpm also orders by weak dependencies, so in one transaction the policy is installed before %post adds the module.
    suggests: [booth, nftables, nss-tools, selinux-policy-targeted, policycoreutils]
    scripts:
      preinstall: dist/rpm-pre
      postinstall: packaging/rpm/post
      preremove: packaging/rpm/preun
      postremove: packaging/rpm/postun

rpm:
  buildhost: localhost # makes the build reproducible
  packager: gpcs maintainers
  scripts:
    posttrans: packaging/rpm/posttrans
  group: System Environment/Daemons
  summary: High-availability cluster manager in two programs
