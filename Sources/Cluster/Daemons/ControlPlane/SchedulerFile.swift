public import Base
public import CommandKit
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
    do {
      return try SchedulerConfiguration(file: text(flag))
    } catch {
      throw InvalidFlagError("--\(flag): \(error.message)")
    }
  }
}

extension SchedulerConfiguration {
  /// Reads a YAML or JSON file. An error names the file, the line and the field.
  public init(file path: String) throws(InvalidFlagError) {
    let documents: [YAMLDocument]
    do {
      let text = try YAMLEncoding.convertToUTF8(Files.read(path))
      documents = try YAMLDocument.documents(in: text).filter { !$0.value.isNull }
    } catch {
      throw InvalidFlagError("\(path): \(error)")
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
