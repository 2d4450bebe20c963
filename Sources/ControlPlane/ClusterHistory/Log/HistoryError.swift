import Base

/// A failure of the history's files.
enum HistoryError: Error, CustomStringConvertible {
  case disk(DiskError)
  case corrupted(FilePath)

  var description: String {
    switch self {
    case .disk(let error): error.description
    case .corrupted(let path): "\(path.text) is corrupted"
    }
  }

  static func wrappingDiskErrors<Value>(_ body: () throws(DiskError) -> Value) throws(HistoryError)
    -> Value
  {
    do { return try body() } catch { throw .disk(error) }
  }
}
