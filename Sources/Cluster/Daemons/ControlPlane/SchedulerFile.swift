public import Base
public import ClusterCore
import CommandKit
import JSON
import Linux
public import Reconcilers

extension FlagValues {
  /// Reads the KubeSchedulerConfiguration that a flag names, or returns the default profiles if it
  /// is not set.
  public func schedulerConfiguration(_ flag: String) throws(InvalidFlagError)
    -> SchedulerConfiguration
  {
    guard isGiven(flag) else { return SchedulerConfiguration() }
    return try InvalidFlagError.withContext("--\(flag)") {
      try SchedulerConfiguration(file: text(flag))
    }
  }
}

extension SchedulerConfiguration {
  /// Reads a YAML or JSON file. An error names the file, the line and the field.
  public init(file path: String) throws(InvalidFlagError) {
    let documents = try InvalidFlagError.withContext(path) {
      let text = try YAMLEncoding.convertToUTF8(Files.read(path))
      return try YAMLDocument.documents(in: text).filter { !$0.value.isNull }
    }
    guard let document = documents.first, documents.count == 1 else {
      throw InvalidFlagError(
        "\(path): the file must contain exactly one KubeSchedulerConfiguration; "
          + "see 'keelson help scheduler'")
    }
    do {
      try self.init(document.value)
    } catch {
      let line = document.positions.position(of: error.path).line
      throw InvalidFlagError("\(path):\(line): \(error.path): \(error.reason)")
    }
  }
}
