import Base
public import Objects

extension ContainerSpec {
  public var awaitsAttach: Bool {
    environment.contains { $0.name == DockerCompatibility.awaitAttachVariable }
  }

  /// Throws if a client would gain privileges that the pod's author has not granted.
  public func authorizeExec(_ exec: DockerCompatibility.ExecOptions) throws(HostOperationError) {
    guard exec.user != nil || exec.signal != nil else { return }
    guard oci?.security.runsAsNonRoot == false,
      environment.contains(where: { $0.name == DockerCompatibility.anyUserVariable })
    else {
      throw HostOperationError(
        "this container does not allow choosing a user or sending a signal; "
          + "recreate it with 'keelson compose up --force-recreate'")
    }
  }
}

extension ContainerProcessSettings {
  /// Applies the options of a command that `ContainerSpec.authorizeExec` has accepted.
  public mutating func apply(_ exec: DockerCompatibility.ExecOptions, accounts: ImageAccounts)
    throws(HostOperationError)
  {
    var variables = exec.environment
    if let name = exec.user {
      do { user = try accounts.resolveUser(for: ContainerSecurityContext(), imageUser: name) } catch
      {
        throw HostOperationError(
          "the container has no user or group \(GoStringFormatting.quoted(name))")
      }
      user.groups = Set(user.groups + addedGroups).sorted()
      variables.insert("HOME=" + accounts.homeDirectory(of: user), at: 0)
    }
    var names: Set<Substring?> = []
    environment = (environment + variables).reversed().filter {
      names.insert($0.split(atFirst: "=")?.before).inserted
    }.reversed()
    directory = exec.directory ?? directory
  }
}
