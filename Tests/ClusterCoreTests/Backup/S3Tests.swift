import Base
import ClusterCore
import Cryptography
import HTTP
import Testing

@Suite struct `S3 requests and responses` {
  private func authorization(_ request: S3Request, secret: String = "secret", token: String? = nil)
    -> String?
  {
    var access = S3ConnectionSettings(
      endpoint: "", region: "eu-west-1", accessKeyID: "id", secretAccessKey: secret)
    access.sessionToken = token
    let now = WallTime(milliseconds: 1_769_860_800_000)
    return request.signedFields(host: "127.0.0.1:9000", access: access, now: now) {
      Digest.hash($0, .sha256)
    }["authorization"]?.text
  }

  /// The expected values are from `S3SigV4Auth` of botocore 1.45.10.
  @Test func `S3 request signatures match those of botocore`() throws {
    let bucket = try #require(S3Location("s3://bucket"))
    let start =
      "AWS4-HMAC-SHA256 Credential=id/20260131/eu-west-1/s3/aws4_request, "
      + "SignedHeaders=host;x-amz-content-sha256;x-amz-date"
    let query = [
      "list-type": "2", "prefix": "a b/ü+", "delimiter": "/", "continuation-token": "x/y==",
    ]
    #expect(
      authorization(S3Request("GET", bucket, query: query))
        == start + ", Signature=455523e2665a2b89b8847ba35291c4c12fb1ecd93ff6c6f11196bfee42621e5f")
    let part = S3Request(
      "PUT", bucket.appending("dir/a b+c%ü~*.tar"), query: ["uploadId": "1", "partNumber": "2"],
      body: "body")
    #expect(
      authorization(part, secret: String(repeating: "s", count: 70), token: "token/+=")
        == start + ";x-amz-security-token"
        + ", Signature=cf797d60be397146922b2fb0cb770462bab01e3c0ad9668c194f11e130673ca0")
    #expect(
      authorization(S3Request("POST", bucket.appending("k"), query: ["uploads": ""]))
        == start + ", Signature=a307c0ab820a0e98d29c47707c01347f2dc4df02ae237f2d1e54543bad9efb34")
  }

  @Test(arguments: ["s3://", "s3:///key", "s3://a b/key", "s3://bucket//a", "s3://bucket/a/../b"])
  func `invalid S3 URLs are rejected`(url: String) {
    #expect(S3Location(url) == nil)
  }

  @Test func `a listing unescapes its keys, and needs a continuation token if truncated`() throws {
    let object =
      "<Contents><Key>a&amp;b&#34;&#xFC;&x</Key><LastModified>2026-01-31T12:00:00.250Z"
      + "</LastModified><Size>7</Size></Contents><IsTruncated>true</IsTruncated>"
    let page = try #require(
      S3Listing(Bytes(object + "<NextContinuationToken>t</NextContinuationToken>")))
    #expect(page.objects.map(\.key) == ["a&b\"ü&x"] && page.next == "t")
    #expect(page.objects.map(\.modified.milliseconds) == [1_769_860_800_250])
    #expect(S3Listing(Bytes(object)) == nil)
    #expect(S3Listing("<html></html>") == nil)
  }
}
