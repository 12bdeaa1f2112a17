import type { Certificates } from '../../model/certificates.ts';
import { completeCertificates } from './defaults.ts';
import { certificates } from './certificates.ts';
import { defaultsOf } from './fields.ts';

/** The certificate settings when cluster.yaml has no `certificates` section. */
export const CERTIFICATE_DEFAULTS: Certificates = completeCertificates(defaultsOf(certificates));
