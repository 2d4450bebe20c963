import Foundation
import PackagePlugin

/// A build plugin that defines `buildCommit`: the checked-out commit, or "" outside a git clone.
///
/// The manifest cannot do this, because SwiftPM caches its result across commits.
@main
struct CommitPlugin: BuildToolPlugin {
  /// The file is written only if it changes, so that nothing is compiled without need.
  private static let script = #"""
    commit=$(test -e "$1/.git" && git -C "$1" describe --always --dirty --abbrev=12 --exclude='*')
    line="let buildCommit = \"$commit\""
    grep -qsxF "$line" "$2/BuildCommit.swift" || echo "$line" > "$2/BuildCommit.swift"
    """#

  func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
    let output = context.pluginWorkDirectoryURL
    return [
      .prebuildCommand(
        displayName: "Record the commit", executable: URL(filePath: "/bin/sh"),
        arguments: ["-c", Self.script, "sh", context.package.directoryURL.path, output.path],
        outputFilesDirectory: output)
    ]
  }
}
