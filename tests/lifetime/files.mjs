import { readFileSync } from 'node:fs';

export const readJson = file => JSON.parse(readFileSync(file, 'utf8'));

export const readLines = file => readFileSync(file, 'utf8').split('\n').filter(Boolean).map(line => JSON.parse(line));

// The file is read for each request, because a company's address and token change with its machine.
export function request(companyFile, path, { headers, ...options } = {}) {
  const { url, tokenFile } = readJson(companyFile);
  return fetch(url + path, { ...options, headers: { ...headers, authorization: `Bearer ${readFileSync(tokenFile, 'utf8').trim()}` } });
}
