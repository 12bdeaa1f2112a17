import { isIPv4, isOddIPv4, specialUse } from '../../model/network.ts';
import type { Problem } from '../../model/problem.ts';
import { CERTIFICATE_DEFAULTS } from '../schema/certificate-defaults.ts';
import { type Draft, listPaths, textAt, valueAt } from './draft.ts';
import { valueProblem } from '../form/page.ts';
import type { Path } from '../text/tree.ts';

const SECTION: Path = ['certificates'];

/**
 * Checks that certificates are valid for longer than `renewBefore`, and that clients can use the names in
 * `endpoint.names`.
 */
export function checkCertificates(draft: Draft): readonly Problem[] {
  return [...checkRenewal(draft), ...checkNames(draft)];
}

function checkRenewal(draft: Draft): readonly Problem[] {
  const days = (key: 'validity' | 'renewBefore'): number => {
    const value = valueAt(draft, [...SECTION, key]);
    return typeof value === 'number' ? value : CERTIFICATE_DEFAULTS[key];
  };
  const [validity, before] = [days('validity'), days('renewBefore')];
  if (before < validity) return [];
  const path = [
    ...SECTION,
    valueAt(draft, [...SECTION, 'renewBefore']) === undefined ? 'validity' : 'renewBefore',
  ];
  return [
    valueProblem(draft.page, path, {
      code: 'certificates/renewal',
      summary: `certificates are valid for ${validity} days, but renewed ${before} days before their end`,
      why: 'a new certificate would be renewed again at once',
      try: `renewBefore: ${Math.max(1, Math.floor(validity / 4))}`,
    }),
  ];
}

function checkNames(draft: Draft): readonly Problem[] {
  return listPaths(draft, ['endpoint', 'names']).flatMap((path) => {
    const name = textAt(draft, path);
    if (name === undefined) return [];
    if (isOddIPv4(name))
      return [
        valueProblem(draft.page, path, {
          code: 'endpoint/names',
          summary: `${name} is not a valid IPv4 address`,
          why: 'programs read such an address in different ways, or not at all',
          try: 'write four decimal numbers from 0 to 255, or a name',
        }),
      ];
    const use = isIPv4(name) ? specialUse(name) : undefined;
    return use === undefined
      ? []
      : [
          valueProblem(draft.page, path, {
            code: 'endpoint/names',
            summary: `clients cannot reach the API server at ${name}`,
            why: `it is a ${use} address`,
            try: 'remove it from the list',
          }),
        ];
  });
}
