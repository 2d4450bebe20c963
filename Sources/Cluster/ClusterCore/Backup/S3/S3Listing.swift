public import Base

/// One page of a ListObjectsV2 response.
public struct S3Listing: Hashable, Sendable {
  public let objects: [Object]
  /// The continuation token, or nil on the last page.
  public let next: String?

  public struct Object: Hashable, Sendable {
    public let key: String
    public let sizeBytes: Int64
    /// The time of the upload, by the server's clock.
    public let modified: WallTime
  }

  /// Fails if the response is not a complete listing, such as the page of another web server.
  public init?(_ body: Bytes) {
    let document = S3XMLDocument(body)
    guard let isTruncated = document["IsTruncated"].flatMap({ Bool($0) }) else { return nil }
    next = isTruncated ? document["NextContinuationToken"] : nil
    let entries = document.elements("Contents")
    objects = entries.compactMap { entry in
      guard let key = entry["Key"], let size = entry["Size"].flatMap({ Int64($0) }), size >= 0,
        let time = entry["LastModified"].flatMap({ WallTime(rfc3339: $0) })
      else { return nil }
      return Object(key: key, sizeBytes: size, modified: time)
    }
    guard objects.count == entries.count, !isTruncated || next != nil else { return nil }
  }
}
