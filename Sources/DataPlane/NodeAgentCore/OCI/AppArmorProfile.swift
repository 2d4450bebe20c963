/// The AppArmor profile of containers that select `RuntimeDefault` or no profile.
public enum AppArmorProfile {
  public static let name = "keelson-default"

  /// The profile in the syntax of apparmor.d(5). It includes no files, so it does not depend on the
  /// host's /etc/apparmor.d. AppArmor denies everything that is not listed, such as `pivot_root`.
  public static let text = """
    profile \(name) flags=(attach_disconnected, mediate_deleted) {
      # File permissions, capabilities and seccomp already restrict these.
      capability,
      file,
      network,
      unix,
      umount,

      # The sender's own profile decides whether it can signal or trace a container.
      signal (receive),
      ptrace (readby, tracedby),
      signal (send) peer=\(name),
      ptrace (read, trace) peer=\(name),

      # A new mount of /proc or /sys would bypass the path rules below.
      deny mount,

      # Kernel memory, firmware, security policy and power measurements of the host.
      deny /proc/{kcore,kmem,mem,sysrq-trigger} rwlk,
      deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwlk,

      # Host-wide settings. The sysctls net.* and kernel.shm* belong to the pod's namespaces.
      deny /proc/{acpi,asound,bus,driver,fs,irq,scsi}/** wl,
      deny /proc/{latency_stats,mtrr,slabinfo} wl,
      deny /proc/sys/{abi,crypto,debug,dev,fs,sunrpc,user,vm}/** wl,
      deny /proc/sys/kernel/{[^s],s[^h],sh[^m]}** wl,
      deny /sys/{[^f],f[^s],fs/[^c],fs/c[^g]}** wl,
    }

    """
}
