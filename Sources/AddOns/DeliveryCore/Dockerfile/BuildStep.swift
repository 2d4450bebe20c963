import Base
import JSON
import KubeClientCore

/// The instructions of a Dockerfile stage that create one layer, with their variables expanded.
public struct BuildStep: Sendable {
  public let line: Int
  /// The instruction as written, for the log.
  public let title: String
  /// The preceding instructions that change only the image's configuration, such as `ENV`.
  public let settings: [String]
  public let action: Action?

  public enum Action: Sendable {
    case run(RunInstruction)
    case copy(CopyInstruction)
  }

  public struct RunInstruction: Sendable {
    public var command: [String]
    /// The values of the `ARG`s.
    public var arguments: [String: String] = [:]
    /// The options of each `--mount`, with the names `type`, `source` and `target`.
    public var mounts: [[String: String]] = []
    public var isOffline = false
    /// A script with its own interpreter, to be mounted at `scriptPath`.
    public var script: String?

    public static let scriptPath = "/.keelson-script"

    public var instructions: [String] {
      let flags = mounts.map { options in
        let others = options.filter { $0.key != "type" }.sorted(by: <).map {
          $1.isEmpty ? ",\($0)" : ",\($0)=\($1)"
        }
        return "--mount=type=\(options["type"] ?? "")\(others.joined()) "
      }
      return arguments.keys.sorted().map { "ARG \($0)" } + [
        "RUN \(flags.joined())\(JSONValue.stringArray(command).text())"
      ]
    }
  }

  public struct CopyInstruction: Sendable {
    public var source: Source
    public var destination: String
    /// The stage or image that has the paths; nil for the build context.
    public var from: String?
    public var owner: String?
    public var mode: String?
    public var excludes: [String] = []
    public var keepsParents = false
    public var unpacks = false

    public enum Source: Sendable {
      case paths([String])
      case document(name: String, content: String)
      case url(String, checksum: String?)
    }

    /// The file mode if it is symbolic, such as `u+x`; otherwise nil.
    public var symbolicMode: String? { mode.flatMap { Int($0, radix: 8) == nil ? $0 : nil } }

    /// Whether the instruction has a flag that buildah 1.28 does not support, so that Keelson must
    /// select the files.
    public var needsSelection: Bool { keepsParents || !excludes.isEmpty || symbolicMode != nil }

    public func instruction(copying paths: [String]) -> String {
      let flags = [("from", from), ("chown", owner), ("chmod", symbolicMode == nil ? mode : nil)]
        .compactMap { name, value in value.map { "--\(name)=\($0) " } }
      return (unpacks ? "ADD " : "COPY ") + flags.joined()
        + JSONValue.stringArray((paths + [destination]).map(\.dockerfileWord)).text()
    }
  }
}

extension String {
  /// The string quoted so that buildah does not expand variables in it again.
  var dockerfileWord: String { "'" + replacing(bytes: "'", with: #"'"'"'"#) + "'" }
}
