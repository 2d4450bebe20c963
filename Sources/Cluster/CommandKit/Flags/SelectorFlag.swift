import Base
import EtcdAPI
import EventLoop
public import Objects
import ReconcilerKit
import Registry
import Schemas
import StoreClient

/// Parses a label selector. Returns nil for an empty string.
public func parseLabelSelector(_ text: String) throws -> LabelSelector? {
  guard !text.isEmpty else { return nil }
  do { return try LabelSelector(parsing: text) } catch {
    throw ObjectCommandError("error: --selector: \(error)")
  }
}
