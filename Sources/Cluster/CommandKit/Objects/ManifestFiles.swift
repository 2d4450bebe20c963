public import Base
public import EventLoop
import Linux
public import ReconcilerKit
public import Registry
import Schemas

/// Reads the manifests that `-f` and `-k` name.
public struct ManifestFiles {
  let values: FlagValues
  let loop: EventLoop
  /// The namespace for manifests that do not specify one.
  public let namespace: String

  public init(values: FlagValues, namespace: String, loop: EventLoop) {
    (self.values, self.namespace, self.loop) = (values, namespace, loop)
  }

  private static let extensions = [".json", ".yaml", ".yml"]
  private static let kustomizations = ["kustomization.yaml", "kustomization.yml", "Kustomization"]
  /// The maximum number of unknown kinds to list. A bundle for another system can have dozens.
  private static let unknownKindsMax = 10

  public static func hasManifestFlags(_ values: FlagValues) -> Bool {
    !values.repeatedValues("filename").isEmpty || !values.text("kustomize").isEmpty
  }

  /// Throws if any manifest is invalid, so that nothing is written.
  public func readManifests(definitions: () async throws -> ClusterView) async throws -> (
    manifests: [Manifest], input: ManifestInput
  ) {
    let input = ManifestInput(
      files: try await readInputFiles(), namespace: namespace,
      isNamespaceGiven: values.isGiven("namespace"))
    let reader = try await input.parseManifests(definitions: definitions)
    for warning in reader.warnings { printError("Warning: \(warning)") }
    try requireNoProblems(reader)
    guard !reader.manifests.isEmpty else {
      throw ObjectCommandError("error: the input contains no supported Kubernetes objects")
    }
    return (reader.manifests, input)
  }

  private func readInputFiles() async throws -> [ManifestInput.File] {
    var texts: [ManifestInput.File] = []
    let directory = values.text("kustomize")
    if !directory.isEmpty {
      guard values.repeatedValues("filename").isEmpty, !values.boolean("recursive") else {
        throw ObjectCommandError("error: the -k flag can't be used with -f or -R")
      }
      texts.append((directory, try Kustomization(directory: directory).build()))
    }
    for path in values.repeatedValues("filename").flatMap(Self.splitPaths) {
      if path == "-" {
        texts.append(("-", try Self.readStandardInput()))
      } else if path.hasPrefix("http://") || path.hasPrefix("https://") {
        texts.append((path, try await ManifestDownloader(loop: loop).download(of: path)))
      } else {
        try readFiles(path, into: &texts)
      }
    }
    return texts
  }

  private func readFiles(_ path: String, into texts: inout [ManifestInput.File]) throws {
    let skips = values.boolean("skip-unknown-kinds")
    for file in try Self.files(path, isRecursive: values.boolean("recursive")) {
      if file != path, Self.kustomizations.contains(Self.fileName(of: file)) {
        guard skips else {
          throw ObjectCommandError(
            "error: \(file) is a kustomization file: use -k instead of -f for its directory, "
              + "or add --skip-unknown-kinds to skip this file")
        }
        printError("Warning: skipped: \(file)")
        continue
      }
      do throws(Errno) { texts.append((file, try Files.read(file))) } catch {
        throw ObjectCommandError("error: \(file): \(error)")
      }
    }
  }

  /// With `--skip-unknown-kinds`, unknown kinds only cause warnings.
  private func requireNoProblems(_ reader: ManifestReader) throws {
    let unknown = reader.unknownKinds
    var lines = unknown.prefix(Self.unknownKindsMax).map(\.description)
    if unknown.count > lines.count {
      lines.append(
        "and \(unknown.count - lines.count) more kinds that the cluster does not support")
    }
    if values.boolean("skip-unknown-kinds") {
      for line in lines { printError("Warning: skipped: \(line)") }
      return try Self.throwIfAnyProblems(reader.problems)
    }
    guard !unknown.isEmpty else { return try Self.throwIfAnyProblems(reader.problems) }
    lines = reader.problems.map(\.description) + lines
    throw ObjectCommandError(
      lines.map { "error: \($0)" }.joined(separator: "\n")
        + "\nNothing was changed. Use --skip-unknown-kinds to process the other objects.")
  }

  public static func throwIfAnyProblems(_ problems: [ManifestProblem]) throws {
    guard !problems.isEmpty else { return }
    throw ObjectCommandError(problems.map { "error: \($0)" }.joined(separator: "\n"))
  }

  // MARK: - Paths

  /// Splits `a,b` into two paths, unless a file has exactly that name.
  private static func splitPaths(_ text: String) -> [String] {
    guard text.contains(byte: ","), !Files.exists(text) else { return [text] }
    return text.split(byte: ",").map(String.init)
  }

  /// Returns the path itself for a file, or the manifest files of a directory, sorted by name.
  private static func files(_ path: String, isRecursive: Bool) throws -> [String] {
    let found: [String]
    do throws(Errno) {
      guard try Files.status(path).kind == .directory else { return [path] }
      found = try files(within: path, isRecursive: isRecursive)
    } catch {
      throw ObjectCommandError("error: the path \"\(path)\" cannot be accessed: \(error)")
    }
    guard !found.isEmpty else {
      throw ObjectCommandError(
        "error: \(path): no files with the extensions \(extensions.joined(separator: ", "))")
    }
    return found
  }

  private static func fileName(of path: String) -> String {
    path.split(byte: "/").last.map(String.init) ?? path
  }

  private static func files(within directory: String, isRecursive: Bool) throws(Errno) -> [String] {
    var found: [String] = []
    for name in try Files.list(directory).sorted() {
      let path = directory.hasSuffix(bytes: "/") ? directory + name : "\(directory)/\(name)"
      if try Files.status(path).kind == .directory {
        if isRecursive { found += try files(within: path, isRecursive: true) }
      } else if extensions.contains(where: name.hasSuffix) {
        found.append(path)
      }
    }
    return found
  }

  public static func readStandardInput() throws -> Bytes {
    var all = ByteBuffer()
    while true {
      let part = try StandardStream.input.read(64 << 10)
      if part.isEmpty { return all.take() }
      all.write(part)
    }
  }
}
