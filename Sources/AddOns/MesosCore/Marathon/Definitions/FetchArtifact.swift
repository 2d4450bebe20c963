import Base

/// A file that a task's pod downloads into its sandbox. The add-on itself downloads nothing.
struct FetchArtifact: Equatable {
  /// The shell commands that fetch the file into the working directory.
  let commands: [String]

  private static let unpackers = [
    (".tar", "tar -xf"), (".tar.gz", "tar -xzf"), (".tgz", "tar -xzf"), (".tar.bz2", "tar -xjf"),
    (".tbz2", "tar -xjf"), (".tar.xz", "tar -xJf"), (".txz", "tar -xJf"), (".zip", "unzip -oq"),
    (".gz", "gunzip -f"),
  ]

  init(_ artifact: MarathonField) {
    artifact.allowIgnoredMembers("cache")
    let uri = artifact["uri"].required.text ?? ""
    if !["http://", "https://", "ftp://"].contains(where: uri.hasPrefix) {
      artifact["uri"].reject(
        "must be an http, https or ftp URL; use a volume for a file on the node, "
          + "and pullConfig for registry credentials")
    }
    let lastSegment = uri.prefix { $0 != "?" }.split(byte: "/").last ?? ""
    let name = artifact["destPath"].text ?? String(lastSegment)
    let file = Self.shellQuoted("./" + name)
    let unpacker =
      artifact["extract"].boolean == false ? nil : Self.unpackers.first { name.hasSuffix($0.0) }?.1
    let postCommand = artifact["executable"].boolean == true ? "chmod +x" : unpacker
    commands =
      ["mkdir -p \"$(dirname \(file))\"", "wget -O \(file) \(Self.shellQuoted(uri))"]
      + (postCommand.map { ["\($0) \(file)"] } ?? [])
  }

  private static func shellQuoted(_ word: String) -> String {
    "'" + word.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
  }
}
