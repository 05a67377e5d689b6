/** Owns the links between real processes: those of `NodeLinks`, over gRPC. */
import type { LinkOptions } from '../options.ts';
import { GrpcEndpoint } from './grpc-endpoint.ts';
import { NodeLinks } from './node-links.ts';

export class GrpcLinks extends NodeLinks {
  constructor(options: LinkOptions) {
    super(options, new GrpcEndpoint(options));
  }
}
