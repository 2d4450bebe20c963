import Base
import KVStore
import Linux

/// Reads small buckets of an etcd snapshot for `store import`.
enum SnapshotBucketReader {
  @Sendable static func entries(
    in snapshot: borrowing FileDescriptor, bucket: Bytes
  ) throws -> [Bytes: Bytes] {
    let file = try snapshot.duplicate()
    let bolt = try BoltReader(size: try file.status().size) { offset, count in
      // Return no bytes on an error, which `BoltReader` reports as a truncated file.
      (try? file.read(count, at: offset)) ?? Bytes()
    }
    var (cursor, entries) = (try bolt.entries(of: bucket), [Bytes: Bytes]())
    while let entry = try cursor.next() { entries[entry.key] = entry.value }
    return entries
  }
}
