import Base
import ClusterCore
import CommandKit
import Cryptography
import HTTP
import ImageStore
import Linux
import Transport

extension S3Client {
  private static let partBytesMin: UInt64 = 8 << 20
  private static let partsMax: UInt64 = 10_000

  /// Uploads a file, and then reads the object to verify it. An object that differs is deleted.
  func upload(_ path: String, to location: S3Location, steps: StepPrinter?) throws {
    let expected = try withErrorContext("upload \(location)") {
      try putFile(path, at: location, steps: steps)
    }
    let actual = try withErrorContext("verify \(location) after the upload") {
      let digest = Digest(.sha256)
      var progress = BackupProgress("verifying upload", steps: steps)
      try readObject(location) { part in
        digest.update(part)
        progress.addProcessedBytes(part.count)
      }
      return digest.finish()
    }
    if actual == expected {
      steps?.printStep("s3", "uploaded and verified \(location)")
      return
    }
    try delete(location)
    throw CommandError(
      "cannot verify \(location): the server returned different data than was uploaded, "
        + "so the object was deleted", advice: "check the storage server")
  }

  /// Writes the object to a file that is on the disk of `directory`.
  func download(_ location: S3Location, to path: String, in directory: String, steps: StepPrinter?)
    throws
  {
    try withErrorContext("download \(location)") {
      let file = try Files.open(path, [.write, .create, .truncate])
      var progress = BackupProgress("downloading", steps: steps)
      try readObject(location) { part in
        try BackupDiskReserve.requireFreeSpace(writing: part.count, to: directory)
        try file.write(part)
        progress.addProcessedBytes(part.count)
      }
    }
  }

  /// Lists the objects whose keys start with the location's key and have no further slash.
  func list(_ prefix: S3Location) throws -> [S3Listing.Object] {
    var bucket = prefix
    bucket.key = ""
    var query = ["list-type": "2", "prefix": prefix.key, "delimiter": "/"]
    var objects: [S3Listing.Object] = []
    var tokens: Set<String> = []
    while true {
      let body = try withErrorContext("list \(prefix)") {
        try send(S3Request("GET", bucket, query: query)).body
      }
      guard let page = S3Listing(body), page.next.map({ tokens.insert($0).inserted }) != false
      else {
        throw CommandError(
          "cannot list \(prefix): the response is not a valid S3 listing",
          advice: "check --s3-endpoint")
      }
      objects += page.objects.filter { $0.key.hasPrefix(bytes: prefix.key) }
      guard let next = page.next else { return objects }
      query["continuation-token"] = next
    }
  }

  func delete(_ location: S3Location) throws {
    _ = try withErrorContext("delete \(location)") { try send(S3Request("DELETE", location)) }
  }

  /// Returns the SHA-256 hash of the uploaded data.
  private func putFile(_ path: String, at location: S3Location, steps: StepPrinter?) throws -> Bytes
  {
    let file = try Files.open(path, .read)
    let size = try file.status().size
    let partBytes = Int(max(Self.partBytesMin, size / Self.partsMax + 1))
    guard size > partBytes else {
      let body = try file.readToEnd()
      try send(S3Request("PUT", location, body: body))
      return Digest.hash(body, .sha256)
    }
    let created = try send(S3Request("POST", location, query: ["uploads": ""]))
    guard let id = S3XMLDocument(created.body)["UploadId"] else {
      throw CommandError("cannot upload \(location): the server returned no upload ID")
    }
    let digest = Digest(.sha256)
    do {
      var tags: [String] = []
      var progress = BackupProgress("uploading", steps: steps, totalBytes: size)
      for offset in stride(from: 0, to: size, by: partBytes) {
        let part = try file.read(partBytes, at: offset)
        digest.update(part)
        let query = ["uploadId": id, "partNumber": "\(tags.count + 1)"]
        let response = try send(S3Request("PUT", location, query: query, body: part))
        tags.append(response.fields["etag"]?.text ?? "")
        progress.addProcessedBytes(part.count)
      }
      try completeMultipartUpload(id, of: location, tags: tags)
    } catch {
      abortMultipartUpload(id, of: location)
      throw error
    }
    return digest.finish()
  }

  private func completeMultipartUpload(_ id: String, of location: S3Location, tags: [String]) throws
  {
    do {
      let body = S3XMLDocument.completeUploadBody(ofParts: tags)
      try send(S3Request("POST", location, query: ["uploadId": id], body: body))
    } catch {
      // A retry gets `NoSuchUpload` if the first attempt succeeded but its response was lost. The
      // later verification shows whether the upload is complete.
      guard (error as? ErrorResponse)?.document["Code"] == "NoSuchUpload" else { throw error }
    }
  }

  private func abortMultipartUpload(_ id: String, of location: S3Location) {
    do {
      _ = try withErrorContext("abort the upload of \(location)") {
        try send(S3Request("DELETE", location, query: ["uploadId": id]))
      }
    } catch {
      printError("Warning: the uploaded parts remain in the bucket: \(error)")
    }
  }
}
