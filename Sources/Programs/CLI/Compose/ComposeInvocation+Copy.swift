import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import Linux
import Objects

/// `compose cp`. The same two scripts run on this host and in the container.
extension ComposeInvocation {
  /// A shell script that writes a tar archive of `$1/$2` to standard output.
  private static let pack = #"cd -- "$1" && exec tar -c$3f - "./$2""#

  /// Extracts the entry `$2` by the rules of `docker cp`, with the tar flags `$3`. It is extracted
  /// into a new directory first, so that an archive cannot write anywhere but at the target `$1`.
  private static let unpack = #"""
    set -e
    target=$1
    if [ -d "$target" ]; then near=$target; target=$target/$2; else near=$(dirname "$target"); fi
    [ -d "$near" ] || { echo "the directory $near does not exist" >&2; exit 1; }
    staging=$(mktemp -dp "$near")
    trap 'chmod -R u+w "$staging"; rm -rf "$staging"' EXIT
    mkdir "$staging/files"
    tar -xp$3f - -C "$staging/files"
    source=$staging/files/$2
    if [ -d "$target" ]; then
      [ -d "$source" ] && [ ! -L "$source" ] || { echo "$target is a directory" >&2; exit 1; }
      # The cp of BusyBox cannot replace a file with a link.
      cp --version >/dev/null 2>&1 ||
        find "$source" -type l -exec sh -c 'rm -f "$1/${2#"$0"}"' "$source" "$target" {} ';' || :
      for entry in "$source"/* "$source"/.[!.]* "$source"/..?*; do
        if [ -e "$entry" ] || [ -L "$entry" ]; then cp -a --remove-destination "$entry" "$target/"; fi
      done
    else
      # A file that is a mount point cannot be replaced, only overwritten.
      mv -f "${source%/.}" "$target" 2> "$staging/error" ||
        { [ -f "$source" ] && [ ! -L "$source" ] && [ ! -L "$target" ] && cat "$source" > "$target"; } ||
        { cat "$staging/error" >&2; exit 1; }
    fi
    """#

  func copyFiles() async throws {
    let endpoints = values.operands.map { text -> (service: String?, path: String) in
      guard let (service, path) = text.split(atFirst: ":"), !service.contains(byte: "/") else {
        return (nil, text.hasPrefix(bytes: "/") || text == "-" ? text : "./" + text)
      }
      return (String(service), "/" + path)
    }
    guard endpoints.count == 2, endpoints.count(where: { $0.service != nil }) == 1,
      let service = endpoints[0].service ?? endpoints[1].service
    else {
      throw InvalidFlagError(
        "specify one SERVICE:PATH and one local path, as in 'keelson compose cp web:/etc/hosts .'")
    }
    let access = try await makeProjectClient()
    let containers = try await runningContainers(
      service, by: access, withOneOffs: values.boolean("all"))
    var parts = endpoints[0].path.split(byte: "/").map(String.init)
    let name = parts.last == ".." ? "." : parts.popLast() ?? "."
    let directory =
      (endpoints[0].path.hasPrefix(bytes: "/") ? "/" : "./") + parts.joined(separator: "/")
    let packing = [
      "sh", "-c", Self.pack, "cp", directory, name, values.boolean("follow-link") ? "h" : "",
    ]
    let unpacking = [
      "sh", "-c", Self.unpack, "cp", endpoints[1].path, endpoints[0].path == "-" ? "." : name,
      values.boolean("archive") ? "" : "o",
    ]
    // The whole archive is read first, so that a failed transfer replaces nothing.
    let archive = try TemporaryArchive()
    guard endpoints[0].service == nil else {
      try await archive.receiveFromCommand(packing, in: containers[0], by: access)
      return try archive.runLocalCommand(
        endpoints[1].path == "-" ? ["cat"] : unpacking, writes: false)
    }
    try archive.runLocalCommand(endpoints[0].path == "-" ? ["cat"] : packing, writes: true)
    for container in containers {
      try await archive.sendArchive(to: unpacking, in: container, by: access)
    }
  }
}

/// An unnamed temporary file that local and remote commands write and read.
final class TemporaryArchive: Sendable {
  private let file: FileDescriptor

  init() throws {
    let path =
      "\(Machine.environmentValue("TMPDIR") ?? "/var/tmp")/keelson-cp-\(Hex.zeroPadded(Machine.randomUInt64()))"
    file = try Files.open(path, [.write, .create, .exclusive], mode: 0o600)
    try Files.remove(path)
  }

  func append(_ bytes: Bytes) throws(Errno) { try file.write(bytes) }

  func runLocalCommand(_ arguments: [String], writes: Bool) throws {
    let reader = try Files.open(file.procPath, .read)
    var program = ProcessSpecification("/usr/bin/env", arguments)
    program.descriptors = writes ? [0, file.rawValue, 2] : [reader.rawValue, 1, 2]
    try checkExitCode(Process.spawn(program).wait().shellCode)
    try reader.close()
  }

  func receiveFromCommand(_ arguments: [String], in container: Container, by access: ProjectClient)
    async throws
  {
    let command = try RemoteCommand(client: access.client, hasInput: false, hasTerminal: false)
    command.output = { [self] bytes throws(Errno) in try file.write(bytes) }
    try await run(command, arguments, in: container, by: access, asRoot: true)
  }

  func sendArchive(
    to arguments: [String], in container: Container, by access: ProjectClient, asRoot: Bool = true
  )
    async throws
  {
    let command = try RemoteCommand(client: access.client, hasInput: true, hasTerminal: false)
    let reader = try Files.open(file.procPath, .read)
    command.input = { () throws(Errno) in try reader.read(64 << 10) }
    try await run(command, arguments, in: container, by: access, asRoot: asRoot)
  }

  private func run(
    _ command: RemoteCommand, _ arguments: [String], in container: Container,
    by access: ProjectClient, asRoot: Bool
  ) async throws {
    var exec = DockerCompatibility.ExecOptions(arguments)
    exec.user = asRoot && container.allowsAnyUser ? "0" : nil
    try checkExitCode(await command.run(exec.arguments, in: access.path(of: container)))
  }

  private func checkExitCode(_ code: Int32) throws {
    guard code == 0 else { throw CommandError("the copy failed with exit code \(code)") }
  }
}
