#!/usr/bin/python3
"""Replaces community.general.modprobe, which reads the /proc/modules of the machine that runs the lab."""
from ansible.module_utils.basic import AnsibleModule


def main():
    module = AnsibleModule({"name": {"required": True}, "state": {"choices": ["present", "absent"], "required": True}})
    name, wanted = module.params["name"], module.params["state"] == "present"
    loaded = name in module.run_command(["/usr/local/sbin/lsmod"], check_rc=True)[1].split()
    if loaded != wanted:
        module.run_command(["/usr/local/sbin/modprobe"] + ([name] if wanted else ["-r", name]), check_rc=True)
    module.exit_json(changed=loaded != wanted)


if __name__ == "__main__":
    main()
