import Foundation
import PackagePlugin

/// A build plugin that defines `embeddedFiles`, the text of a target's data files by relative path.
///
/// SwiftPM's resources would need Foundation, and files beside the binary.
@main
struct EmbedPlugin: BuildToolPlugin {
  private static let sources: [String: (directory: String, suffixes: [String])] = [
    "Cluster": ("Units", [".service"]),
    "Dashboard": ("Assets/Web", [".html", ".css", ".js", ".svg"]),
    "Manual": ("Pages", [".md", "aliases.txt"]),
    "NodeNetworkCore": ("Ingress/Scripts", [".lua"]),
    "Objects": ("schema", ["descriptions.txt", "resources.txt", "types.txt"]),
  ]

  /// The arguments are the output file, the directory and the relative paths.
  private static let script = ######"""
    exec > "$1"
    cd "$2"
    shift 2
    if grep -HnF -e '"""####' -e '\####' -- "$@" >&2; then
      echo 'error: an embedded file must not contain the delimiter of its string literal' >&2
      exit 1
    fi
    echo 'let embeddedFiles: [String: String] = ['
    for path; do
      printf '"%s": ####"""\n' "$path"
      cat -- "$path"
      printf '\n"""####,\n'
    done
    echo ']'
    """######

  func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
    guard let source = Self.sources[target.name] else {
      Diagnostics.error("EmbedPlugin lists no files for the target \(target.name)")
      return []
    }
    let directory = target.directoryURL.appending(path: source.directory)
    // Editors create hidden lock files that have the suffix of the edited file.
    let paths = try FileManager.default.subpathsOfDirectory(atPath: directory.path)
      .filter { source.suffixes.contains(where: $0.hasSuffix) && !"/\($0)".contains("/.") }.sorted()
    let output = context.pluginWorkDirectoryURL.appending(path: "EmbeddedFiles.swift")
    return [
      .buildCommand(
        displayName: "Embed the files of \(target.name)", executable: URL(filePath: "/bin/sh"),
        arguments: ["-ec", Self.script, "sh", output.path, directory.path] + paths,
        inputFiles: paths.map { directory.appending(path: $0) }, outputFiles: [output])
    ]
  }
}
