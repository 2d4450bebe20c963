import Base
import EtcdAPI
import Linux
import Protobuf
import StoreClient

/// The users, roles and auth setting of an etcd cluster.
///
/// They are read from a snapshot, because no other call returns the password hashes.
struct AuthRecords {
  private(set) var users: [AuthUser] = []
  private(set) var roles: [AuthRole] = []
  private(set) var isEnabled = false
  /// The auth revision, which every change of a user or role increments.
  private(set) var revision: UInt64 = 0

  /// Reads the records from a member of `source`. The snapshot is kept in an unlinked file.
  static func read(
    from source: ImportStoreClient, _ configuration: ClientConfiguration, _ session: CommandSession
  ) async throws(CommandFailure) -> AuthRecords {
    let (users, roles) = try await listUserAndRoleNames(in: source)
    if users.isEmpty, roles.isEmpty { return AuthRecords() }
    let directory = session.console.environment["TMPDIR"] ?? "/var/tmp"
    let file = try createUnlinkedFile(in: directory)
    let member = try await findUpToDateMember(configuration, session)
    try await member.client.backup().write(to: file, named: "a snapshot of etcd in \(directory)")
    let records = try AuthRecords(snapshot: file, session.console.readBucket)
    guard records.users.count == users.count, records.roles.count == roles.count else {
      throw CommandFailure(
        .error,
        "the users and roles in the etcd snapshot differ from those in the running etcd cluster",
        hint: "Run the import again, and do not change users or roles while it runs.")
    }
    return records
  }

  private static func createUnlinkedFile(in directory: String) throws(CommandFailure)
    -> FileDescriptor
  {
    let path = "\(directory)/keelson-import-\(Machine.randomUInt64())"
    do {
      let file = try Files.open(path, [.read, .write, .create, .exclusive])
      try Files.remove(path)
      return file
    } catch {
      throw CommandFailure(
        .io, "cannot create a file in \(directory): \(error)",
        hint: "Set TMPDIR to a directory with enough free space for an etcd snapshot.")
    }
  }

  private static func listUserAndRoleNames(
    in source: ImportStoreClient
  ) async throws(CommandFailure) -> (users: [String], roles: [String]) {
    do throws(StoreError) {
      let users = try await source.client.sendAuthRequest(AuthUserListRequest()).users
      return (users, try await source.client.sendAuthRequest(AuthRoleListRequest()).roles)
    } catch .status(let status) where status.code == EtcdStatus.unimplemented(path: "").code {
      return ([], [])
    } catch {
      throw source.commandFailure(error)
    }
  }

  /// Returns the first member that serves a linearizable read, so that its snapshot is current.
  private static func findUpToDateMember(
    _ configuration: ClientConfiguration, _ session: CommandSession
  ) async throws(CommandFailure) -> ImportStoreClient {
    var failure = CommandFailure(.badArguments, "no endpoints")
    for endpoint in configuration.endpoints {
      let single = configuration.withOnly(endpoint: endpoint)
      do throws(CommandFailure) {
        let member = ImportStoreClient("etcd", try session.makeClient(single))
        _ = try await member.latestRevision()
        return member
      } catch {
        failure = error
      }
    }
    throw failure
  }

  private init() {}

  private init(snapshot: borrowing FileDescriptor, _ read: BucketReader) throws(CommandFailure) {
    do {
      users = try read(snapshot, "authUsers").values.map { try AuthUser(decoding: $0) }
      roles = try read(snapshot, "authRoles").values.map { try AuthRole(decoding: $0) }
      let settings = try read(snapshot, "auth")
      isEnabled = settings["authEnabled"] == Bytes([1])
      revision = settings["authRevision"]?.array.reduce(0) { $0 << 8 | UInt64($1) } ?? 0
    } catch {
      throw CommandFailure(.error, "cannot read the users in the etcd snapshot: \(error)")
    }
    users.sort { $0.name < $1.name }
    roles.sort { $0.name < $1.name }
  }

  /// Whether `source` still has these records. Always false for etcd 3.4, which has no AuthStatus.
  func areCurrent(in source: ImportStoreClient) async -> Bool {
    guard let status = try? await source.client.sendAuthRequest(AuthStatusRequest()) else {
      return false
    }
    return status.authRevision == revision && status.enabled == isEnabled
  }

  /// Adds the roles and users to `target`. Returns the users that existed there already, which
  /// keep their passwords because the import itself may be using one of them.
  func add(to target: StoreClient) async throws(StoreError) -> [String] {
    for role in roles {
      try await target.addRoleIfMissing(role.name.text)
      for permission in role.keyPermission {
        _ = try await target.sendAuthRequest(
          AuthRoleGrantPermissionRequest(name: role.name.text, perm: permission))
      }
    }
    var existing: [String] = []
    for user in users {
      let name = user.name.text
      do throws(StoreError) {
        _ = try await target.sendAuthRequest(
          AuthUserAddRequest(
            name: name, options: AuthUserAddOptions(noPassword: user.password.isEmpty),
            hashedPassword: Base64.encode(user.password)))
      } catch .status(.userExists) {
        existing.append(name)
      }
      for role in user.roles {
        _ = try await target.sendAuthRequest(AuthUserGrantRoleRequest(user: name, role: role))
      }
    }
    return existing
  }
}
