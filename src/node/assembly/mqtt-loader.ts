/** Owns loading the code of MQTT, which only a server with an `mqtt` block needs. */

let code: Promise<typeof import('./mqtt.ts')> | undefined;

/** Later calls resolve without the module loader, so a simulation can load the code before its clock starts. */
export function loadMqtt(): NonNullable<typeof code> {
  return (code ??= import('./mqtt.ts'));
}
