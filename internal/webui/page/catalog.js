// The descriptors of the API commands, from which the forms are built.

/** @type {Promise<api.CommandCatalog> | null} */
let catalog = null;

/**
 * commandCatalog returns the descriptors and the tables of known options.
 * @returns {Promise<api.CommandCatalog>}
 */
export function commandCatalog() {
  return (catalog ??= fetch("commands.json")
    .then((response) => response.json())
    .catch(() => {
      catalog = null;
      throw new Error("The node is not responding.");
    }));
}
